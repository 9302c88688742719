using Orchestrator.Model.Nodes;

namespace Orchestrator.NodeAgent.Session;

/// <summary>
/// Expires when a server has been silent for too long. After a stall of this process the server gets time to respond
/// to the overdue heartbeat: that takes less of what is left of the lease than a new session.
/// </summary>
sealed class SilenceTimer : IDisposable
{
    /// <summary>Just after the next response is due, so that a healthy session never wakes the timer.</summary>
    static readonly TimeSpan FirstCheck = ClusterTiming.NodeHeartbeat * 1.05;

    readonly Lock _lock = new();
    readonly CancellationTokenSource _expired = new();
    readonly TimeProvider _time;
    readonly ITimer _timer;
    TimeSpan _due;
    TimeSpan _remaining;
    bool _isExtended;

    public SilenceTimer(TimeProvider time)
    {
        _time = time;
        _timer = time.CreateTimer(_ => Check(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public CancellationToken Expired => _expired.Token;

    TimeSpan Now => _time.GetElapsedTime(0);

    public void Restart(TimeSpan silence)
    {
        var first = silence < FirstCheck ? silence : FirstCheck;
        lock (_lock)
        {
            (_remaining, _isExtended) = (silence - first, false);
            CheckAfter(first);
        }
    }

    // The token source has no timer of its own, and a check that is under way may still cancel it.
    public void Dispose() => _timer.Dispose();

    void Check()
    {
        lock (_lock)
        {
            var late = Now - _due;
            if (late < -ClusterTiming.Tick)
                return; // restarted while this callback was queued
            if (late > ClusterTiming.Tick && !_isExtended)
                (_remaining, _isExtended) = (_remaining > ClusterTiming.Stall ? _remaining : ClusterTiming.Stall, true);
            if (_remaining > TimeSpan.Zero)
            {
                CheckAfter(_remaining);
                _remaining = TimeSpan.Zero;
                return;
            }
        }

        _expired.Cancel();
    }

    void CheckAfter(TimeSpan delay)
    {
        _due = Now + delay;
        _timer.Change(delay, Timeout.InfiniteTimeSpan);
    }
}
