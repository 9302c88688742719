using System.Collections.Concurrent;
using System.Net.Sockets;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.NodeAgent.Devices.Protocol;
using Orchestrator.NodeAgent.Plugins;
using Orchestrator.Testing;
using Watcher = Orchestrator.NodeAgent.Volumes.Csi.Protocol;

namespace Orchestrator.NodeAgent.Tests.Devices;

/// <summary>A device plugin that tells each container its devices in the variable IDS.</summary>
sealed class TestPlugin(string kubelet, string resource) : DevicePlugin.DevicePluginBase, IAsyncDisposable
{
    WebApplication? _server;

    /// <summary>Those that end in an exclamation mark are unhealthy.</summary>
    public string[] Ids { get; set; } = ["a", "b", "c"];

    public PluginOptions Options { get; init; } = new();

    public Allocation Template { get; init; } = new();

    /// <summary>Waits to be found in plugins_registry, and does not call kubelet.sock.</summary>
    public bool IsWatched { get; init; }

    public ConcurrentQueue<string> Calls { get; } = [];

    public string Socket => Path.Combine(kubelet, IsWatched ? "plugins_registry" : "device-plugins", "t.sock");

    public async Task StartAsync()
    {
        await DisposeAsync();
        var registration = Path.Combine(kubelet, "device-plugins", "kubelet.sock");
        await Eventually.HoldsAsync(() => IsListening(registration), "kubelet.sock");
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
            kestrel.ListenUnixSocket(Socket, listen => listen.Protocols = HttpProtocols.Http2)
        );
        builder.Services.AddSingleton(this).AddSingleton(new Registrar(resource)).AddGrpc();
        _server = builder.Build();
        _server.MapGrpcService<TestPlugin>();
        _server.MapGrpcService<Registrar>();
        await _server.StartAsync();
        if (IsWatched)
            return;
        using var channel = UnixGrpc.Open(registration);
        await new Registration.RegistrationClient(channel).RegisterAsync(
            new()
            {
                Version = "v1beta1",
                Endpoint = "t.sock",
                Resource = resource,
            }
        );
    }

    public override Task<PluginOptions> GetDevicePluginOptions(Nothing request, ServerCallContext context) =>
        Task.FromResult(Options);

    public override async Task ListAndWatch(
        Nothing request,
        IServerStreamWriter<DeviceList> responseStream,
        ServerCallContext context
    )
    {
        while (true)
        {
            var devices = Ids.Select(id => new ListedDevice
            {
                Id = id.TrimEnd('!'),
                Health = id.EndsWith('!') ? "Unhealthy" : "Healthy",
            });
            await responseStream.WriteAsync(new() { Devices = { devices } });
            await Task.Delay(100, context.CancellationToken);
        }
    }

    public override Task<ContainerDeviceIds> GetPreferredAllocation(
        PreferenceRequest request,
        ServerCallContext context
    )
    {
        var last = request.Containers.Select(each => new DeviceIds { Ids = { each.Available.TakeLast(each.Count) } });
        return Task.FromResult(new ContainerDeviceIds { Containers = { last } });
    }

    public override Task<AllocateResponse> Allocate(ContainerDeviceIds request, ServerCallContext context)
    {
        var ids = string.Join(',', request.Containers.Single().Ids);
        Calls.Enqueue($"allocate {ids}");
        return Task.FromResult(
            new AllocateResponse { Containers = { new Allocation(Template) { Env = { ["IDS"] = ids } } } }
        );
    }

    public override Task<Nothing> PreStartContainer(DeviceIds request, ServerCallContext context)
    {
        Calls.Enqueue($"pre-start {string.Join(',', request.Ids)}");
        return Task.FromResult(new Nothing());
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _server, null) is { } server)
            await server.DisposeAsync();
    }

    /// <summary>The file alone does not tell: it exists before the socket listens.</summary>
    static bool IsListening(string path)
    {
        using Socket socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(path));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    sealed class Registrar(string resource) : Watcher.Registration.RegistrationBase
    {
        public override Task<Watcher.PluginInfo> GetInfo(Watcher.InfoRequest request, ServerCallContext context) =>
            Task.FromResult(
                new Watcher.PluginInfo
                {
                    Type = "DevicePlugin",
                    Name = resource,
                    SupportedVersions = { "v1beta1" },
                }
            );

        public override Task<Watcher.RegistrationStatusResponse> NotifyRegistrationStatus(
            Watcher.RegistrationStatus request,
            ServerCallContext context
        ) => Task.FromResult(new Watcher.RegistrationStatusResponse());
    }
}
