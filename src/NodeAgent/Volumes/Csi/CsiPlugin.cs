using Grpc.Core;
using Orchestrator.NodeAgent.Plugins;
using Orchestrator.NodeAgent.Volumes.Csi.Protocol;
using Capability = Orchestrator.NodeAgent.Volumes.Csi.Protocol.NodeServiceCapability.Types.RPC.Types.Type;

namespace Orchestrator.NodeAgent.Volumes.Csi;

/// <summary>The node plugin of a CSI driver, and what it said of itself when it registered.</summary>
sealed record CsiPlugin(string Name, string Socket)
{
    /// <summary>As the kubelet's. A driver goes on with a longer call, and the retry finds it done.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    public NodeGetInfoResponse Info { get; private init; } = new();

    IReadOnlyList<Capability> Capabilities { get; init; } = [];

    public bool Stages => Capabilities.Contains(Capability.StageUnstageVolume);

    public bool Expands => Capabilities.Contains(Capability.ExpandVolume);

    public bool Measures => Capabilities.Contains(Capability.GetVolumeStats);

    public bool KnowsSingleWriters => Capabilities.Contains(Capability.SingleNodeMultiWriter);

    /// <summary>Whether it applies a pod's fsGroup itself.</summary>
    public bool TakesMountGroup => Capabilities.Contains(Capability.VolumeMountGroup);

    public static async Task<CsiPlugin> ConnectAsync(string name, string socket, CancellationToken cancel)
    {
        CsiPlugin plugin = new(name, socket);
        var info = await plugin.CallAsync("NodeGetInfo", (node, call) => node.NodeGetInfoAsync(new(), call), cancel);
        var offered = await plugin.CallAsync(
            "NodeGetCapabilities",
            (node, call) => node.NodeGetCapabilitiesAsync(new(), call),
            cancel
        );
        return plugin with
        {
            Info = info,
            Capabilities = [.. offered.Capabilities.Select(each => each.Rpc?.Type ?? Capability.Unknown)],
        };
    }

    /// <exception cref="PluginException">The call has failed.</exception>
    public Task<T> CallAsync<T>(
        string method,
        Func<Node.NodeClient, CallOptions, AsyncUnaryCall<T>> call,
        CancellationToken cancel
    ) =>
        UnixGrpc.CallAsync(
            Socket,
            $"{method} of CSI driver {Name}",
            (channel, options) => call(new Node.NodeClient(channel), options),
            Timeout,
            cancel
        );
}
