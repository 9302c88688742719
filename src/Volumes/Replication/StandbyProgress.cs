using Orchestrator.Contracts;
using Orchestrator.Reconcile.Volumes.Replication;

namespace Orchestrator.Volumes.Replication;

/// <summary>The results of the calls to one standby. Durations are by a monotonic clock. Thread-safe.</summary>
sealed class StandbyProgress(TimeProvider clock)
{
    readonly Lock _lock = new();
    (DateTimeOffset Time, TimeSpan Lag, long At)? _data;
    (string Error, long Since)? _failure;
    long? _ownFailureSince;
    bool _isAllocated,
        _isWritable;

    /// <summary>Null if it has none, or was not reached.</summary>
    public (DateTimeOffset Time, TimeSpan Lag)? Data
    {
        get
        {
            lock (_lock)
                return _data is var (time, lag, at) ? (time, lag + clock.GetElapsedTime(at)) : null;
        }
    }

    /// <summary>The last error, and for how long no round has succeeded since the first.</summary>
    public (string Error, TimeSpan Duration)? Failure
    {
        get
        {
            lock (_lock)
                return _failure is var (error, since) ? (error, clock.GetElapsedTime(since)) : null;
        }
    }

    public StandbyHealth Health
    {
        get
        {
            lock (_lock)
                return new()
                {
                    IsAllocated = _isAllocated,
                    DataTime = _data?.Time,
                    FailingFor = _ownFailureSince is { } since ? clock.GetElapsedTime(since) : TimeSpan.Zero,
                    IsWritable = _isWritable,
                };
        }
    }

    public void Reported(ReplicaSnapshots standby)
    {
        var time = DateTimeOffset.FromUnixTimeMilliseconds(standby.UnixMilliseconds);
        lock (_lock)
        {
            (_isAllocated, _isWritable) = (true, standby.Writable);
            if (standby.UnixMilliseconds == 0)
                _data = null;
            else if (_data?.Time != time) // a time in the future is by a wrong clock, and says nothing of the lag
                _data = (time, (clock.GetUtcNow() - time).Duration(), clock.GetTimestamp());
        }
    }

    /// <param name="started">The timestamp of the round's start.</param>
    public void Acknowledged(DateTimeOffset time, long started)
    {
        lock (_lock)
            (_data, _failure, _ownFailureSince) = ((time, TimeSpan.Zero, started), null, null);
    }

    /// <param name="isOwn">The standby's node is at fault, so another node may do better.</param>
    public void Failed(string error, bool isOwn)
    {
        lock (_lock)
        {
            _failure = (error, _failure?.Since ?? clock.GetTimestamp());
            _ownFailureSince = isOwn ? _ownFailureSince ?? clock.GetTimestamp() : null;
        }
    }
}
