using Grpc.Core;
using Grpc.Net.Client;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Cri.Protocol;
using Orchestrator.NodeAgent.Plugins;

namespace Orchestrator.NodeAgent.Cri;

/// <summary>The connection to containerd. It lists only what an agent has created.</summary>
sealed class CriClient(string socket) : IDisposable
{
    /// <summary>Where containerd keeps what CRI creates.</summary>
    public const string Namespace = "k8s.io";

    public const string IdLabel = "orchestrator/id",
        UidLabel = "io.kubernetes.pod.uid",
        NameLabel = "io.kubernetes.container.name";

    /// <summary>The kubelet's.</summary>
    static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(2);

    /// <summary>containerd cuts each stream of a probe's output at 16 MiB.</summary>
    const int MaxResponseBytes = 33 << 20;

    public GrpcChannel Channel { get; } =
        GrpcChannel.ForAddress(
            "http://localhost",
            new GrpcChannelOptions
            {
                HttpHandler = new SocketsHttpHandler
                {
                    UseProxy = false,
                    EnableMultipleHttp2Connections = true,
                    ConnectCallback = (_, token) => UnixGrpc.ConnectAsync(socket, token),
                },
                DisposeHttpClient = true,
                MaxReceiveMessageSize = MaxResponseBytes,
            }
        );

    public string Socket => socket;

    public RuntimeService.RuntimeServiceClient Runtime => new(Channel);

    public ImageService.ImageServiceClient Images => new(Channel);

    public static Metadata Headers() => new() { { "containerd-namespace", Namespace } };

    /// <summary>Those of everything here, or of one pod.</summary>
    public static Dictionary<string, string> Labels(string? uid = null)
    {
        Dictionary<string, string> labels = new() { ["orchestrator/managed"] = "true" };
        if (uid is not null)
            labels[UidLabel] = uid;
        return labels;
    }

    /// <exception cref="PluginException">containerd is unreachable, is too slow, or returns an error.</exception>
    public async Task<TResponse> CallAsync<TRequest, TResponse>(
        Func<TRequest, CallOptions, AsyncUnaryCall<TResponse>> method,
        TRequest request,
        CancellationToken cancel,
        TimeSpan? timeout = null
    )
    {
        try
        {
            DateTime? deadline =
                timeout == Timeout.InfiniteTimeSpan ? null : DateTime.UtcNow + (timeout ?? DefaultTimeout);
            using var call = method(request, new(Headers(), deadline, cancel));
            return await call;
        }
        catch (RpcException e)
        {
            cancel.ThrowIfCancellationRequested();
            throw Translate(e);
        }
    }

    public PluginException Translate(RpcException e) =>
        e.StatusCode == StatusCode.DeadlineExceeded ? new("containerd did not respond in time", e.StatusCode)
        : e.Status.DebugException is { } cause
            ? new(
                $"containerd is unreachable at {socket}: {(File.Exists(socket) ? cause.GetBaseException().Message : "no such socket")}",
                StatusCode.Unavailable
            )
        : e.StatusCode == StatusCode.Unimplemented
            ? new($"{socket} does not serve CRI v1; enable containerd's cri plugin", e.StatusCode)
        : new($"containerd: {e.Status.Detail}", e.StatusCode);

    public async Task<IReadOnlyList<PodSandbox>> SandboxesAsync(string? uid, CancellationToken cancel) =>
        (
            await CallAsync(
                Runtime.ListPodSandboxAsync,
                new ListPodSandboxRequest { Filter = new() { LabelSelector = { Labels(uid) } } },
                cancel
            )
        ).Items;

    public async Task<IReadOnlyList<CriContainer>> ContainersAsync(string? uid, CancellationToken cancel) =>
        (
            await CallAsync(
                Runtime.ListContainersAsync,
                new ListContainersRequest { Filter = new() { LabelSelector = { Labels(uid) } } },
                cancel
            )
        ).Containers;

    /// <param name="id">The agent's id of the container.</param>
    public async Task<CriContainer?> FindAsync(string id, CancellationToken cancel) =>
        (await ContainersAsync(PodPlaces.UidOf(id), cancel)).FirstOrDefault(each => each.Labels[IdLabel] == id);

    /// <summary>containerd's id for the agent's.</summary>
    public async Task<string> ResolveAsync(string id, CancellationToken cancel) =>
        (await FindAsync(id, cancel))?.Id
        ?? throw new PluginException($"containerd has no container {id}", StatusCode.NotFound);

    public async Task<CriStatus> StatusAsync(string criId, CancellationToken cancel) =>
        (await CallAsync(Runtime.ContainerStatusAsync, new ById { Id = criId }, cancel)).Status;

    public void Dispose() => Channel.Dispose();
}
