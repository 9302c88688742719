namespace Orchestrator.ControlPlane.Nodes.Silo;

/// <summary>Keeps one node's lease by the time for which this server has run.</summary>
sealed class NodeSessionGrain(ControlPlaneOptions options, WakingTime time) : Grain, INodeSession
{
    long _epoch;
    string? _holder;
    TimeSpan _renewed;

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        _renewed = time.Now; // a node is not lost because its session moved
        return Task.CompletedTask;
    }

    public Task Open(long epoch, string holder)
    {
        if (epoch > _epoch) Renew(epoch, holder);
        return Task.CompletedTask;
    }

    public Task<bool> Beat(long epoch, string holder)
    {
        if (epoch < _epoch) return Task.FromResult(false);
        Renew(epoch, holder);
        return Task.FromResult(true);
    }

    public Task<SessionLease> Observe()
    {
        var silent = time.Now - _renewed;
        return Task.FromResult(new SessionLease(_epoch, silent > options.NodeLease, _holder, silent));
    }

    void Renew(long epoch, string holder)
    {
        _epoch = epoch;
        _holder = holder;
        _renewed = time.Now;
    }
}
