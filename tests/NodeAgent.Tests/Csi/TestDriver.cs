using System.Collections.Concurrent;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.NodeAgent.Volumes.Csi.Protocol;
using Capability = Orchestrator.NodeAgent.Volumes.Csi.Protocol.NodeServiceCapability.Types.RPC.Types.Type;

namespace Orchestrator.NodeAgent.Tests.Csi;

/// <summary>
/// A CSI node plugin with its registrar. A volume is a directory that it bind-mounts, and it rejects calls that come
/// out of the specification's order.
/// </summary>
sealed class TestDriver(string storage) : Node.NodeBase, IAsyncDisposable
{
    public const string Name = "test.csi.example";

    readonly ConcurrentQueue<(string Method, object Request)> _calls = [];
    WebApplication? _app;

    public string Version { get; init; } = "1.0.0";

    public RegistrationStatus? Status { get; private set; }

    /// <summary>The methods that fail.</summary>
    public IReadOnlyList<string> Failing { get; set; } = [];

    /// <summary>NodePublishVolume waits for it.</summary>
    public Task Publishing { get; set; } = Task.CompletedTask;

    /// <summary>What it publishes for a raw block volume.</summary>
    public string Device { get; set; } = "";

    public IReadOnlyList<string> Calls => [.. _calls.Select(call => call.Method)];

    public IReadOnlyList<T> Requests<T>() => [.. _calls.Select(call => call.Request).OfType<T>()];

    public string DataOf(string volume) => Directory.CreateDirectory(Path.Combine(storage, volume)).FullName;

    public async Task StartAsync(string kubelet)
    {
        var socket = Path.Combine(kubelet, "plugins", "t.sock");
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            foreach (var path in (string[])[socket, Path.Combine(kubelet, "plugins_registry", "t-reg.sock")])
                kestrel.ListenUnixSocket(path, listen => listen.Protocols = HttpProtocols.Http2);
        });
        builder.Services.AddGrpc();
        builder.Services.AddSingleton(this).AddSingleton(new Registrar(this, socket));
        _app = builder.Build();
        _app.MapGrpcService<TestDriver>();
        _app.MapGrpcService<Registrar>();
        await _app.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _app, null) is not { } app)
            return;
        await app.StopAsync(new CancellationToken(canceled: true));
        await app.DisposeAsync();
    }

    public override Task<NodeGetInfoResponse> NodeGetInfo(NodeGetInfoRequest request, ServerCallContext context) =>
        Task.FromResult(
            new NodeGetInfoResponse
            {
                NodeId = "machine-1",
                MaxVolumesPerNode = 5,
                AccessibleTopology = new() { Segments = { ["example.com/rack"] = "r1" } },
            }
        );

    public override Task<NodeGetCapabilitiesResponse> NodeGetCapabilities(
        NodeGetCapabilitiesRequest request,
        ServerCallContext context
    ) =>
        Task.FromResult(
            new NodeGetCapabilitiesResponse
            {
                Capabilities =
                {
                    new[] { Capability.StageUnstageVolume, Capability.ExpandVolume, Capability.GetVolumeStats }.Select(
                        type => new NodeServiceCapability { Rpc = new() { Type = type } }
                    ),
                },
            }
        );

    public override Task<NodeStageVolumeResponse> NodeStageVolume(
        NodeStageVolumeRequest request,
        ServerCallContext context
    )
    {
        Begin("stage", request);
        if (!MountTable.IsMountPoint(request.StagingTargetPath))
            Mounts.Bind(DataOf(request.VolumeId), request.StagingTargetPath);
        return Task.FromResult(new NodeStageVolumeResponse());
    }

    public override async Task<NodePublishVolumeResponse> NodePublishVolume(
        NodePublishVolumeRequest request,
        ServerCallContext context
    )
    {
        Begin("publish", request);
        await Publishing.WaitAsync(context.CancellationToken);
        var (staging, target) = (request.StagingTargetPath, request.TargetPath);
        Require(staging == "" || MountTable.IsMountPoint(staging), "it is not staged");
        Require(Directory.Exists(Path.GetDirectoryName(target)), "the target has no parent");
        if (MountTable.IsMountPoint(target))
            return new();
        if (request.VolumeCapability.Block is null)
            Directory.CreateDirectory(target);
        else
            await File.WriteAllBytesAsync(target, []);
        Mounts.Bind(
            request.VolumeCapability.Block is not null ? Device
                : staging == "" ? DataOf("inline")
                : staging,
            target
        );
        return new();
    }

    public override Task<NodeUnpublishVolumeResponse> NodeUnpublishVolume(
        NodeUnpublishVolumeRequest request,
        ServerCallContext context
    )
    {
        Begin("unpublish", request);
        if (!Failing.Contains("unmount"))
            Mounts.Detach(request.TargetPath);
        return Task.FromResult(new NodeUnpublishVolumeResponse());
    }

    public override Task<NodeUnstageVolumeResponse> NodeUnstageVolume(
        NodeUnstageVolumeRequest request,
        ServerCallContext context
    )
    {
        Begin("unstage", request);
        Require(
            !Requests<NodePublishVolumeRequest>().Any(each => MountTable.IsMountPoint(each.TargetPath)),
            "it is published"
        );
        Mounts.Detach(request.StagingTargetPath);
        return Task.FromResult(new NodeUnstageVolumeResponse());
    }

    public override Task<NodeExpandVolumeResponse> NodeExpandVolume(
        NodeExpandVolumeRequest request,
        ServerCallContext context
    )
    {
        Begin("expand", request);
        Require(MountTable.IsMountPoint(request.VolumePath), "it is not published");
        return Task.FromResult(new NodeExpandVolumeResponse());
    }

    public override Task<NodeGetVolumeStatsResponse> NodeGetVolumeStats(
        NodeGetVolumeStatsRequest request,
        ServerCallContext context
    ) =>
        Task.FromResult(
            new NodeGetVolumeStatsResponse
            {
                Usage =
                {
                    new VolumeUsage
                    {
                        Unit = VolumeUsage.Types.Unit.Bytes,
                        Used = 7,
                        Total = 9,
                    },
                },
            }
        );

    void Begin(string method, object request)
    {
        _calls.Enqueue((method, request));
        Require(!Failing.Contains(method), "the array is down");
    }

    static void Require(bool holds, string otherwise)
    {
        if (!holds)
            throw new RpcException(new Status(StatusCode.FailedPrecondition, otherwise));
    }

    sealed class Registrar(TestDriver driver, string socket) : Registration.RegistrationBase
    {
        public override Task<PluginInfo> GetInfo(InfoRequest request, ServerCallContext context) =>
            Task.FromResult(
                new PluginInfo
                {
                    Type = "CSIPlugin",
                    Name = Name,
                    Endpoint = socket,
                    SupportedVersions = { driver.Version },
                }
            );

        public override Task<RegistrationStatusResponse> NotifyRegistrationStatus(
            RegistrationStatus request,
            ServerCallContext context
        )
        {
            driver.Status = request;
            return Task.FromResult(new RegistrationStatusResponse());
        }
    }
}
