using System.Collections.Concurrent;

namespace Orchestrator.Ingress.Feed;

/// <summary>How many requests came in through each Ingress since they were last taken, and how many are under way.</summary>
sealed class RequestCounts
{
    /// <summary>A count is dropped after so many reports without a request: a minute.</summary>
    public const int MaxIdleReports = 12;

    readonly ConcurrentDictionary<string, Count> _counts = new(StringComparer.Ordinal);

    public int Size => _counts.Count;

    public Count Of(string ingress) => _counts.GetOrAdd(ingress, static _ => new Count());

    /// <summary>Requests since the last time. One that was under way all the time counts once, so that a long one is never taken for no use at all.</summary>
    public IReadOnlyDictionary<string, long> Take()
    {
        var taken = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var (ingress, count) in _counts)
        {
            var number = count.Take();
            if (number > 0) taken[ingress] = number;
            count.IdleReports = number > 0 || count.HeldBytes > 0 ? 0 : count.IdleReports + 1;
            if (count.IdleReports >= MaxIdleReports) _counts.TryRemove(ingress, out _);
        }

        return taken;
    }

    public sealed class Count
    {
        long _begun;
        long _underWay;
        long _waiting;
        long _heldBytes;

        /// <summary>Of the <see cref="IngressBudget"/>.</summary>
        public ref long HeldBytes => ref _heldBytes;

        public int IdleReports { get; set; }

        /// <summary>How many are under way now, with this one.</summary>
        public long Begin()
        {
            Interlocked.Increment(ref _begun);
            return Interlocked.Increment(ref _underWay);
        }

        public void End() => Interlocked.Decrement(ref _underWay);

        /// <summary>A request that waits for a replaced pod counts only when it arrives, or the backlog would scale the workload up.</summary>
        public void BeginWait() => Interlocked.Increment(ref _waiting);

        public void EndWait() => Interlocked.Decrement(ref _waiting);

        public long Take()
        {
            var underWay = Interlocked.Read(ref _underWay) - Interlocked.Read(ref _waiting);
            return Math.Max(Interlocked.Exchange(ref _begun, 0), underWay);
        }
    }
}
