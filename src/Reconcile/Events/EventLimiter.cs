using Orchestrator.Model.Meta;

namespace Orchestrator.Reconcile.Events;

/// <summary>
/// A token bucket for each object, and another for its warnings, so that routine Events never crowd out a failure.
/// </summary>
public sealed class EventLimiter
{
    /// <summary>Upstream's burst: enough for the start of a pod with several containers.</summary>
    public const int Burst = 25;

    /// <summary>After the burst an object gets one Event in this time.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>When each bucket will be full again.</summary>
    readonly Dictionary<(ResourceKey, string? Uid, bool IsWarning), DateTimeOffset> _fullAt = [];

    public bool TryTake(Occurrence occurrence, DateTimeOffset now)
    {
        var key = (occurrence.Subject.Key, occurrence.Subject.Metadata.Uid, occurrence.IsWarning);
        var fullAt = (_fullAt.TryGetValue(key, out var known) && known > now ? known : now) + Interval;
        if (fullAt > now + Interval * Burst)
            return false;
        _fullAt[key] = fullAt;
        return true;
    }

    /// <summary>Forgets the full buckets, and those that a clock set back would keep empty.</summary>
    public void Prune(DateTimeOffset now)
    {
        foreach (var (key, fullAt) in _fullAt)
        {
            if (fullAt <= now || fullAt > now + Interval * Burst)
                _fullAt.Remove(key);
        }
    }
}
