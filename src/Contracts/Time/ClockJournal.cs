using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Orchestrator.Contracts.Time;

/// <summary>
/// What the wall clock read while this daemon ran, against the monotonic clock. It tells which timestamps are
/// certainly old, so that a clock that jumps or boots wrong expires nothing. Downtime does not count.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer or handle, and its tokens outlive it.")]
public sealed class ClockJournal
{
    /// <summary>A smaller difference between the two clocks is drift.</summary>
    static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(1);

    const int MaxSpans = 256;

    readonly TimeProvider _clock;
    readonly List<Span> _spans = [];
    readonly Lock _access = new();
    string? _path;
    long _sampledAt;
    TimeSpan? _jump;
    CancellationTokenSource _nextJump = new();

    /// <param name="path">Null keeps the journal in memory only.</param>
    public ClockJournal(TimeProvider clock, string? path = null)
    {
        (_clock, _sampledAt) = (clock, clock.GetTimestamp());
        _spans.Add(new(clock.GetUtcNow(), TimeSpan.Zero));
        if (path is not null)
            Open(path);
    }

    /// <summary>Cancelled within seconds of the next jump, so that a wait for a date can be computed again.</summary>
    public CancellationToken NextJump => Volatile.Read(ref _nextJump).Token;

    /// <summary>The time since the last jump or start.</summary>
    public TimeSpan SteadyFor
    {
        get
        {
            lock (_access)
            {
                Sample();
                return _spans[^1].Length;
            }
        }
    }

    /// <summary>Adds the earlier runs in a file, which <see cref="Save"/> then writes. Call it at most once.</summary>
    public void Open(string path)
    {
        List<Span> earlier = [];
        foreach (var line in File.Exists(path) ? File.ReadAllLines(path) : [])
        {
            if (Span.Parse(line) is { } span)
                earlier.Add(span);
            else
                earlier.Clear(); // a shorter journal only delays expiry
        }

        lock (_access)
        {
            // A step forward between two runs looks like downtime.
            if (earlier is [.., var last] && last.End - _spans[0].Start > Tolerance)
                _jump = _spans[0].Start - last.End;
            _spans.InsertRange(0, earlier);
            _path = path;
        }
    }

    /// <inheritdoc cref="Model.Meta.TimeRebase"/>
    public DateTimeOffset Rebase(DateTimeOffset timestamp)
    {
        lock (_access)
        {
            Sample();
            var rebased = _spans[^1].Start;

            // Back to the last moment at which the clock can have read it.
            for (var index = _spans.Count - 2; index >= 0 && timestamp < _spans[index + 1].Start; index--)
                rebased = rebased.AddTicks(
                    -Math.Clamp((_spans[index].End - timestamp).Ticks, 0, _spans[index].Length.Ticks)
                );
            return rebased > timestamp ? rebased : timestamp;
        }
    }

    /// <summary>
    /// The lowest reading of the wall clock during the last <paramref name="age"/> of running time: whatever has an
    /// earlier timestamp is at least that old. <see cref="DateTimeOffset.MinValue"/> if the journal is shorter.
    /// </summary>
    public DateTimeOffset Cutoff(TimeSpan age)
    {
        lock (_access)
        {
            Sample();
            var lowest = DateTimeOffset.MaxValue;
            foreach (var span in Enumerable.Reverse(_spans))
            {
                var reading = span.Length >= age ? span.End - age : span.Start;
                lowest = reading < lowest ? reading : lowest;
                if (span.Length >= age)
                    return lowest;
                age -= span.Length;
            }

            return DateTimeOffset.MinValue;
        }
    }

    /// <exception cref="IOException">The disk fails or is full.</exception>
    public void Save()
    {
        string text;
        lock (_access)
        {
            Sample();
            text = string.Concat(_spans.Select(span => $"{span.Start.UtcTicks} {span.Length.Ticks}\n"));
        }

        if (_path is null)
            return;
        if (Path.GetDirectoryName(_path) is { Length: > 0 } directory && !Directory.Exists(directory))
            DurableFile.CreatePrivateDirectory(directory);
        DurableFile.Replace(_path, System.Text.Encoding.ASCII.GetBytes(text), DurableFile.OwnerOnly);
    }

    /// <summary>The largest jump since the last call, negative if back; null if there was none.</summary>
    internal TimeSpan? TakeJump()
    {
        lock (_access)
        {
            Sample();
            (var jump, _jump) = (_jump, null);
            return jump;
        }
    }

    internal void SignalJump() => Interlocked.Exchange(ref _nextJump, new()).Cancel();

    void Sample()
    {
        var (now, timestamp) = (_clock.GetUtcNow(), _clock.GetTimestamp());
        var elapsed = _clock.GetElapsedTime(_sampledAt, timestamp);
        _sampledAt = timestamp;
        var extended = _spans[^1] with { Length = _spans[^1].Length + elapsed };
        if ((now - extended.End).Duration() > (_jump?.Duration() ?? Tolerance))
            _jump = now - extended.End;

        // The moment of a jump is unknown, so the interval gets the lower of the two clocks.
        if (now < extended.End - Tolerance)
            _spans.Add(new(now - elapsed, elapsed));
        else
            _spans[^1] = extended;
        if (now > extended.End + Tolerance)
            _spans.Add(new(now, TimeSpan.Zero));
        while (_spans.Count > MaxSpans)
            MergeTwo();
    }

    /// <summary>
    /// Joins the neighbours that are shortest for their age, under the lower of their clocks. That can only delay expiry,
    /// whereas dropping spans would stop it on a machine that restarts often.
    /// </summary>
    void MergeTwo()
    {
        var (best, lowestCost, age) = (0, double.MaxValue, _spans[^1].Length + Tolerance);
        for (var index = _spans.Count - 3; index >= 0; index--)
        {
            var cost = (_spans[index].Length + _spans[index + 1].Length) / age;
            if (cost <= lowestCost)
                (best, lowestCost) = (index, cost);
            age += _spans[index + 1].Length;
        }

        var (first, second) = (_spans[best], _spans[best + 1]);
        _spans[best] = new(
            second.Start < first.End ? second.Start - first.Length : first.Start,
            first.Length + second.Length
        );
        _spans.RemoveAt(best + 1);
    }

    readonly record struct Span(DateTimeOffset Start, TimeSpan Length)
    {
        public DateTimeOffset End => Start + Length;

        public static Span? Parse(string line) =>
            line.Split(' ') is [var first, var second]
            && long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var start)
            && long.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var length)
            && start >= DateTimeOffset.UnixEpoch.UtcTicks / 2
            && length <= DateTimeOffset.MaxValue.UtcTicks - start
                ? new(new(start, TimeSpan.Zero), new(length))
                : null;
    }
}
