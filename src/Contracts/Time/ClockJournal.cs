using System.Globalization;

namespace Orchestrator.Contracts.Time;

/// <summary>
/// What the wall clock read while this daemon ran, against the monotonic clock. It tells which timestamps are
/// certainly old, so that a clock that jumps or boots wrong expires nothing. Downtime does not count.
/// </summary>
public sealed class ClockJournal
{
    /// <summary>A smaller difference between the two clocks is drift.</summary>
    static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(1);

    const int MaxSpans = 256;

    readonly TimeProvider _clock;
    readonly string? _path;
    readonly List<Span> _spans = [];
    readonly Lock _access = new();
    long _sampledAt;

    /// <param name="path">Null keeps the journal in memory only.</param>
    public ClockJournal(TimeProvider clock, string? path = null)
    {
        (_clock, _path, _sampledAt) = (clock, path, clock.GetTimestamp());
        foreach (var line in File.Exists(path) ? File.ReadAllLines(path) : [])
        {
            if (Span.Parse(line) is { } span)
                _spans.Add(span);
            else
                _spans.Clear(); // a shorter journal only delays expiry
        }

        _spans.Add(new(clock.GetUtcNow(), TimeSpan.Zero));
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

        if (_path is not null)
            DurableFile.Replace(_path, System.Text.Encoding.ASCII.GetBytes(text));
    }

    void Sample()
    {
        var (now, timestamp) = (_clock.GetUtcNow(), _clock.GetTimestamp());
        var elapsed = _clock.GetElapsedTime(_sampledAt, timestamp);
        _sampledAt = timestamp;
        var extended = _spans[^1] with { Length = _spans[^1].Length + elapsed };

        // The moment of a jump is unknown, so the interval gets the lower of the two clocks.
        if (now < extended.End - Tolerance)
            _spans.Add(new(now - elapsed, elapsed));
        else
            _spans[^1] = extended;
        if (now > extended.End + Tolerance)
            _spans.Add(new(now, TimeSpan.Zero));
        if (_spans.Count > MaxSpans)
            _spans.RemoveRange(0, _spans.Count - MaxSpans);
    }

    readonly record struct Span(DateTimeOffset Start, TimeSpan Length)
    {
        public DateTimeOffset End => Start + Length;

        public static Span? Parse(string line) =>
            line.Split(' ') is [var first, var second]
            && long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var start)
            && long.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var length)
            && length <= DateTimeOffset.MaxValue.UtcTicks - start
                ? new(new(start, TimeSpan.Zero), new(length))
                : null;
    }
}
