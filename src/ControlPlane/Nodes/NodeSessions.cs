using Grpc.Core;
using Orchestrator.ControlPlane.Nodes.Silo;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>The sessions on all servers: the leader knows which nodes are alive, and their grains where they are.</summary>
sealed class NodeSessions(
    NodeLeases leases,
    ISessionDirectory directory,
    MajorityContact majority,
    ClusterStore store,
    PeerClients peers,
    ControlPlaneOptions options
)
{
    /// <summary>How long after its lease a node may keep its fenced pods.</summary>
    public TimeSpan FenceDelay => IsUpgrading ? ClusterTiming.UpgradeFenceDelay : ClusterTiming.FenceDelay;

    /// <summary>A server of release 0.4 is a member, which knows of heartbeats only through the grains.</summary>
    bool IsUpgrading => !ClusterVersion.IsCurrent(store.Current);

    public void Renew(NodeSession session) => leases.Renew(session);

    /// <summary>Without a recent quorum read, no heartbeat may be acknowledged.</summary>
    public Task<bool> HasQuorumAsync(CancellationToken token) => majority.StandsAsync(token);

    /// <summary>Tells the node's grain that its stream is here. A grain that has moved starts empty.</summary>
    public Task PublishAsync(NodeSession session, CancellationToken token) =>
        AskAsync(session.Node, grain => grain.Beat(session.Epoch, options.ApiAddress.ToString()), token);

    /// <summary>The API address of the server that holds the node's stream; null when that is not known.</summary>
    public async Task<Uri?> HolderAsync(string node, CancellationToken token) =>
        (await AskAsync(node, grain => grain.Observe(), token))?.Holder is { } holder ? new Uri(holder) : null;

    /// <returns>Null when nothing can be concluded.</returns>
    public async Task<LeaseObservation?> ObserveAsync(string node, CancellationToken token)
    {
        if (IsUpgrading)
        {
            return await AskAsync(node, grain => grain.Observe(), token) is { } known
                ? new(known.Epoch, known.Expired, Silent: known.Silent)
                : null;
        }

        if (store.IsLeader || store.Leader is not { } leader)
            return leases.Observe(node);
        try
        {
            var deadline = DateTime.UtcNow + options.Timing.LeaseCall;
            var lease = await peers
                .At(leader.Peer)
                .LeaseAsync(new() { Node = node }, deadline: deadline, cancellationToken: token);
            return new(lease.Epoch, lease.Expired, Silent: TimeSpan.FromMilliseconds(lease.SilentMilliseconds));
        }
        catch (RpcException) when (!token.IsCancellationRequested)
        {
            return null;
        }
    }

    async Task<T?> AskAsync<T>(string node, Func<INodeSession, Task<T>> ask, CancellationToken token)
        where T : struct
    {
        if (directory.Grains is not { } grains)
            return null;
        try
        {
            return await ask(grains(node)).WaitAsync(options.Timing.LeaseCall, token);
        }
        catch (Exception failure)
            when (failure
                    is TimeoutException
                        or OrleansException
                        or ObjectDisposedException
                        or InvalidOperationException
            )
        {
            return null; // the grain is being moved, or the silo restarts; the next call finds it again
        }
    }
}
