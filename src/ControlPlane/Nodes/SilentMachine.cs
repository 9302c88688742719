using System.Net;
using System.Net.Sockets;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Peering;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>The machine of a node whose lease is running out. The knocks begin before its end, so that a dead one is not waited for after it.</summary>
sealed class SilentMachine(IPEndPoint address, TimeProvider clock, CancellationToken token)
{
    /// <summary>How long a knock waits for its answer, and the least time from one to the next.</summary>
    public static readonly TimeSpan Patience = ClusterTiming.MachineProbe;

    Task<SocketError> _newest = Knock.AtAsync(address, Patience, token);
    Task<SocketError>? _ended;
    long _knocked = clock.GetTimestamp();

    /// <summary>
    /// Where a server probes a node; null if it can't. Behind NAT, the node's own address may be a stranger's here, so the probe goes to its end of the tunnel.
    /// </summary>
    public static IPAddress? AddressOf(ClusterState state, Node node, string server)
    {
        var tunnels = MeshState.Of(state).Nodes;
        if (tunnels.GetValueOrDefault(node.Name) is not { BehindNat: true }) return IPAddress.TryParse(node.Status.InternalIp(), out var own) ? own : null;
        return tunnels.ContainsKey(server) && IPNetwork.TryParse(node.Spec.PodCidr, out var pods) ? pods.BaseAddress : null;
    }

    /// <summary>Knocks again, if that is due.</summary>
    public void KnockAgain()
    {
        if (!_newest.IsCompleted) return;
        _ended = _newest;
        if (clock.GetElapsedTime(_knocked) >= Patience) (_newest, _knocked) = (Knock.AtAsync(address, Patience, token), clock.GetTimestamp());
    }

    /// <summary>By the last knock that has ended; only the first is waited for.</summary>
    public async Task<bool> AnswersAsync() => (await (_ended ?? _newest)).IsAnswer();
}
