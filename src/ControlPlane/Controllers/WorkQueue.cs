using System.Threading.Channels;
using Orchestrator.Contracts;
using Orchestrator.Model.Values;

namespace Orchestrator.ControlPlane.Controllers;

/// <summary>
/// Keys that want attention. A key waits at most once and is worked on by one worker at a time; a key that changes while it is worked on waits
/// again; a key that failed comes back later and later.
/// </summary>
/// <param name="tenantOf">Tenants are served round-robin, so that one's backlog delays no other.</param>
sealed class WorkQueue<TKey>(TimeProvider clock, Func<TKey, string>? tenantOf = null) : IDisposable
    where TKey : notnull
{
    static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(10);
    static readonly TimeSpan LongestDelay = TimeSpan.FromSeconds(10);

    /// <summary>A timer takes no more than 49 days; whoever wants a key later than this finds nothing to do before, and asks again.</summary>
    static readonly TimeSpan LongestWait = TimeSpan.FromDays(1);

    readonly Lock _lock = new();
    readonly FairQueue<TKey> _waiting = new();
    readonly Channel<bool> _signals = Channel.CreateUnbounded<bool>(); // one for each waiting key
    readonly HashSet<TKey> _wanted = [];
    readonly HashSet<TKey> _inWork = [];
    readonly Dictionary<TKey, int> _failures = [];
    readonly Dictionary<TKey, (long Due, ITimer Timer)> _later = [];
    readonly Dictionary<TKey, long> _resting = [];

    public void Add(TKey key)
    {
        lock (_lock)
        {
            if (_wanted.Add(key) && !_inWork.Contains(key)) Enqueue(key);
        }
    }

    /// <summary>Has what is added by <see cref="AddRested"/> wait so long from now on.</summary>
    public void Rest(TKey key, TimeSpan time)
    {
        lock (_lock)
        {
            var now = clock.GetTimestamp();
            foreach (var (rested, until) in _resting)
            {
                if (until <= now) _resting.Remove(rested);
            }

            _resting[key] = now + (long)(time.TotalSeconds * clock.TimestampFrequency);
        }
    }

    /// <summary>Adds the key at once, or when its rest is over.</summary>
    public void AddRested(TKey key)
    {
        long until;
        lock (_lock) until = _resting.GetValueOrDefault(key, long.MinValue);
        if (until == long.MinValue) Add(key);
        else AddLater(key, clock.GetElapsedTime(clock.GetTimestamp(), until));
    }

    /// <summary>Adds the key after a delay. Of several that run, the one that ends first counts.</summary>
    public void AddLater(TKey key, TimeSpan delay)
    {
        if (delay <= TimeSpan.Zero)
        {
            Add(key);
            return;
        }

        if (delay > LongestWait) delay = LongestWait;
        lock (_lock)
        {
            var due = clock.GetTimestamp() + (long)(delay.TotalSeconds * clock.TimestampFrequency);
            if (_later.TryGetValue(key, out var known))
            {
                if (known.Due <= due) return;
                known.Timer.Dispose();
            }

            _later[key] = (due, clock.CreateTimer(_ => Come(key, due), null, delay, Timeout.InfiniteTimeSpan));
        }
    }

    void Enqueue(TKey key)
    {
        _waiting.Enqueue(tenantOf?.Invoke(key) ?? "", key);
        _signals.Writer.TryWrite(true);
    }

    void Come(TKey key, long due)
    {
        lock (_lock)
        {
            if (!_later.TryGetValue(key, out var known) || known.Due != due) return; // an earlier one took its place, or the queue has ended
            _later.Remove(key);
            known.Timer.Dispose();
        }

        Add(key);
    }

    /// <summary>The next key; the caller calls <see cref="Done"/> when it has finished with it.</summary>
    public async Task<TKey> TakeAsync(CancellationToken token)
    {
        await _signals.Reader.ReadAsync(token);
        lock (_lock)
        {
            var key = _waiting.Dequeue(static _ => true)!.Value.Item; // it was signalled
            _wanted.Remove(key);
            _inWork.Add(key);
            return key;
        }
    }

    /// <param name="failed">Brings the key back after a delay that doubles with every failure in a row.</param>
    public void Done(TKey key, bool failed)
    {
        TimeSpan? again = null;
        lock (_lock)
        {
            _inWork.Remove(key);
            if (failed)
            {
                var failures = _failures.GetValueOrDefault(key);
                _failures[key] = failures + 1;
                again = Backoff.After(failures + 1, FirstDelay, LongestDelay);
            }
            else
            {
                _failures.Remove(key);
            }

            if (_wanted.Contains(key)) Enqueue(key);
        }

        if (again is { } delay) AddLater(key, delay);
    }

    /// <summary>Ends what was to come back later. A key that comes at this moment is not worked on, as nobody takes it.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            foreach (var (_, timer) in _later.Values) timer.Dispose();
            _later.Clear();
        }
    }
}
