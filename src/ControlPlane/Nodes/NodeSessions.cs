using Orchestrator.ControlPlane.Nodes.Silo;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>The node sessions on all servers, through their grains, or those of the only server. While the silo is down nothing is concluded about any node.</summary>
sealed class NodeSessions(ILeaseHost silo, MajorityContact majority, ControlPlaneOptions options)
{
    /// <summary>Whether leases can be renewed through this server.</summary>
    public bool CanRenew => silo.Local is not null || silo.Grains is not null;

    /// <summary>Whether a node's machine is that of a server, too, and the other servers have declared that one dead.</summary>
    public bool IsOnDeadServer(string node) => silo.IsDead(node);

    public async Task OpenAsync(string node, long epoch, CancellationToken token)
    {
        if (silo.Local is { } local) local.Open(node, epoch, options.ApiAddress.ToString());
        else await AskAsync(node, async session =>
        {
            await session.Open(epoch, options.ApiAddress.ToString());
            return true;
        }, token);
    }

    /// <summary>Without a recent quorum read, no heartbeat may be acknowledged.</summary>
    public Task<bool> HasQuorumAsync(CancellationToken token) => majority.StandsAsync(token);

    public async Task<BeatAnswer> BeatAsync(string node, long epoch, CancellationToken token)
    {
        var renewed = silo.Local?.Renew(node, epoch, options.ApiAddress.ToString())
            ?? await AskAsync(node, async session => (bool?)await session.Beat(epoch, options.ApiAddress.ToString()), token);
        return renewed switch
        {
            true => BeatAnswer.Renewed,
            false => BeatAnswer.Superseded,
            null => BeatAnswer.Unavailable,
        };
    }

    /// <summary>What the node's session says of its lease; null when it can't be asked.</summary>
    public async Task<LeaseObservation?> ObserveAsync(string node, CancellationToken token)
    {
        var lease = await LeaseOfAsync(node, token);
        return lease is { } known ? new LeaseObservation(known.Epoch, known.Expired, Silent: known.Silent) : null;
    }

    /// <summary>The API address of the server that holds the node's stream; null when nobody does, or it can't be asked.</summary>
    public async Task<Uri?> HolderAsync(string node, CancellationToken token)
    {
        var lease = await LeaseOfAsync(node, token);
        return lease?.Holder is { } holder ? new Uri(holder) : null;
    }

    Task<SessionLease?> LeaseOfAsync(string node, CancellationToken token) =>
        silo.Local is { } local ? Task.FromResult(local.Observe(node)) : AskAsync(node, async session => (SessionLease?)await session.Observe(), token);

    async Task<T?> AskAsync<T>(string node, Func<INodeSession, Task<T>> ask, CancellationToken token)
    {
        if (silo.Grains is not { } grains) return default;
        try
        {
            return await ask(grains(node)).WaitAsync(options.Timing.LeaseCall, token);
        }
        catch (Exception failure) when (failure is TimeoutException or OrleansException or ObjectDisposedException or InvalidOperationException)
        {
            return default; // the grain is being moved, or the silo restarts; the next call finds it again
        }
    }
}

enum BeatAnswer
{
    Renewed,
    Superseded,
    Unavailable,
}
