namespace Orchestrator.Contracts.Outcomes;

/// <summary>Counts the results of one check, subject and target. Thread-safe; a success allocates nothing.</summary>
public sealed class OutcomeCounter
{
    const int Intervals = 12,
        IntervalSeconds = 5;

    readonly TimeProvider _clock;
    readonly TimeSpan _retention;
    readonly Lock _lock = new();
    readonly (long Number, int Successes, int Failures)[] _intervals = new (long, int, int)[Intervals];
    long? _lastSuccess,
        _lastFailure;
    long _updated,
        _firstFailure,
        _consecutive,
        _successes,
        _failures,
        _used,
        _limit;
    string _message = "",
        _reason = "";

    internal OutcomeCounter(TimeProvider clock, TimeSpan retention) =>
        (_clock, _retention, _updated) = (clock, retention, clock.GetTimestamp());

    /// <summary>Its log has dropped it. Whoever keeps a counter must then ask for a new one.</summary>
    public bool IsDropped { get; internal set; }

    /// <summary>Of the last result. It is not changed afterwards.</summary>
    public OutcomeDetail? Detail { get; set; }

    public bool HasSucceeded => _lastSuccess is not null;

    public long ConsecutiveFailures => _consecutive;

    internal bool IsExpired => _clock.GetElapsedTime(_updated) > _retention;

    /// <summary>What is healthy and old is evicted first.</summary>
    internal (bool, long) Priority => (_consecutive > 0, _updated);

    /// <param name="seen">What a measurement saw; null keeps the last error.</param>
    public void Succeeded(string? seen = null)
    {
        lock (_lock)
        {
            Current().Successes++;
            _successes++;
            (_lastSuccess, _consecutive) = (_updated, 0);
            _message = seen is null ? _message : OutcomeMessages.Cut(seen);
        }
    }

    /// <param name="error">Shown to users and sent in alerts, so it must hold no secret.</param>
    public void Failed(string error, string reason = "")
    {
        lock (_lock)
        {
            Current().Failures++;
            _failures++;
            if (_consecutive++ == 0)
                _firstFailure = _updated;
            (_lastFailure, _message, _reason) = (_updated, OutcomeMessages.Cut(error), reason);
        }
    }

    /// <param name="error">Null for a success.</param>
    public void Record(string? error)
    {
        if (error is null)
            Succeeded();
        else
            Failed(error);
    }

    public void Measured(long used, long limit)
    {
        lock (_lock)
            (_updated, _used, _limit) = (_clock.GetTimestamp(), used, limit);
    }

    public OutcomeMessage Read()
    {
        lock (_lock)
        {
            var now = _clock.GetTimestamp();
            OutcomeMessage message = new()
            {
                ConsecutiveFailures = _consecutive,
                FailingSeconds = _consecutive == 0 ? 0 : Seconds(_firstFailure, _lastFailure ?? now),
                Message = _message,
                Reason = _reason,
                Detail = Detail,
                Used = _used,
                Limit = _limit,
                TotalSuccesses = _successes,
                TotalFailures = _failures,
            };
            if (_lastSuccess is { } success)
                message.SecondsSinceSuccess = Seconds(success, now);
            if (_lastFailure is { } failure)
                message.SecondsSinceFailure = Seconds(failure, now);
            foreach (var (number, successes, failures) in _intervals)
            {
                if (NumberOf(now) - number >= Intervals)
                    continue;
                message.Successes += successes;
                message.Failures += failures;
                message.FailedIntervals += failures > 0 ? 1 : 0;
            }

            return message;
        }
    }

    int Seconds(long from, long to) => (int)_clock.GetElapsedTime(from, to).TotalSeconds;

    long NumberOf(long timestamp) => timestamp / (_clock.TimestampFrequency * IntervalSeconds);

    ref (long Number, int Successes, int Failures) Current()
    {
        var number = NumberOf(_updated = _clock.GetTimestamp());
        ref var interval = ref _intervals[number % Intervals];
        if (interval.Number != number)
            interval = (number, 0, 0);
        return ref interval;
    }
}
