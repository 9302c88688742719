using Orchestrator.ServerCore;

namespace Orchestrator.ControlPlane.Nodes.Silo;

/// <summary>Shares one node's lease among the servers.</summary>
sealed class NodeSessionGrain(ControlPlaneOptions options, WakingTime time) : Grain, INodeSession
{
    LeaseState _lease = null!; // Orleans activates a grain before it calls it

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _lease = new(options.NodeLease, time);
        return Task.CompletedTask;
    }

    public Task Open(long epoch, string holder) => Task.FromResult(_lease.Open(epoch, holder));

    public Task<bool> Beat(long epoch, string holder) => Task.FromResult(_lease.Renew(epoch, holder));

    public Task<SessionLease> Observe() => Task.FromResult(_lease.Observe());
}
