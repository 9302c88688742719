using Orchestrator.ServerCore;

namespace Orchestrator.ControlPlane.Nodes.Silo;

/// <summary>One node's entry in the directory. Its age counts as a lease only during the upgrade from release 0.4.</summary>
sealed class NodeSessionGrain(ControlPlaneOptions options, WakingTime time) : Grain, INodeSession
{
    long _epoch;
    string? _holder;
    TimeSpan _publishedAt = time.Now;

    public Task Open(long epoch, string holder) => epoch > _epoch ? Beat(epoch, holder) : Task.CompletedTask;

    public Task<bool> Beat(long epoch, string holder)
    {
        if (epoch >= _epoch)
            (_epoch, _holder, _publishedAt) = (epoch, holder, time.Now);
        return Task.FromResult(epoch == _epoch);
    }

    public Task<SessionLease> Observe()
    {
        var age = time.Now - _publishedAt;
        return Task.FromResult(new SessionLease(_epoch, age > options.NodeLease, _holder, age));
    }
}
