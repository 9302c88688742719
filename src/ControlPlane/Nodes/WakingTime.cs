using Orchestrator.Model.Nodes;

namespace Orchestrator.ControlPlane.Nodes;

/// <summary>
/// The time for which this process has run. It stands while the process does, as when its machine is paused or has no processor for it: the beats that renew leases are waiting at the door then, and
/// nobody may be taken for lost because of that.
/// </summary>
sealed class WakingTime : IDisposable
{
    static readonly TimeSpan Period = ClusterTiming.Tick;

    /// <summary>The most that counts between two looks: more, and they were missed.</summary>
    static readonly TimeSpan Most = Period * 2;

    readonly Lock _lock = new();
    readonly TimeProvider _clock;
    readonly ITimer _looks;
    TimeSpan _counted;
    long _looked;

    public WakingTime(TimeProvider clock)
    {
        (_clock, _looked) = (clock, clock.GetTimestamp());
        _looks = clock.CreateTimer(_ => Look(), null, Period, Period);
    }

    /// <summary>Since this was made.</summary>
    public TimeSpan Now => Look();

    TimeSpan Look()
    {
        lock (_lock)
        {
            var passed = _clock.GetElapsedTime(_looked);
            _looked = _clock.GetTimestamp();
            return _counted += passed < Most ? passed : Most;
        }
    }

    public void Dispose() => _looks.Dispose();
}
