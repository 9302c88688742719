namespace Orchestrator.ControlPlane.Nodes.Silo;

/// <summary>One node's lease, counted in the time for which this server has run. Not thread-safe.</summary>
sealed class LeaseState(TimeSpan length, WakingTime time)
{
    long _epoch;
    string? _holder;

    // It starts whole: a node is not lost because its lease moved.
    TimeSpan _renewed = time.Now;

    /// <summary>False if this session, or a newer one, is known already.</summary>
    public bool Open(long epoch, string holder) => epoch > _epoch && Renew(epoch, holder);

    /// <summary>False if a newer session has been opened.</summary>
    public bool Renew(long epoch, string holder)
    {
        if (epoch < _epoch)
            return false;
        (_epoch, _holder, _renewed) = (epoch, holder, time.Now);
        return true;
    }

    public SessionLease Observe()
    {
        var silent = time.Now - _renewed;
        return new SessionLease(_epoch, silent > length, _holder, silent);
    }
}
