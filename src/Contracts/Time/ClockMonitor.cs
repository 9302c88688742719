using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.Tables;

namespace Orchestrator.Contracts.Time;

/// <summary>Notices jumps of the wall clock, reports them, and keeps the journal saved.</summary>
public sealed class ClockMonitor : IAsyncDisposable
{
    /// <summary>Whole seconds, so that it shares the wake-up of the daemon's other periodic timers.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>NTP makes smaller steps on healthy machines.</summary>
    static readonly TimeSpan MinReported = TimeSpan.FromMinutes(1);

    static readonly TimeSpan ReportRetention = TimeSpan.FromMinutes(15),
        MaxSaveInterval = TimeSpan.FromMinutes(5);

    readonly ClockJournal _journal;
    readonly OutcomeLog _outcomes;
    readonly ITimer _timer;
    readonly Lock _ticking = new();
    TimeSpan _uptime,
        _nextSave;
    bool _hasJumped;

    public ClockMonitor(JournaledTime clock, OutcomeLog outcomes)
    {
        (_journal, _outcomes) = (clock.Journal, outcomes);
        Save(); // before anything is dated by this boot's clock
        _timer = clock.CreateTimer(_ => Tick(), null, Interval, Interval);
    }

    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync();
        Save();
    }

    void Tick()
    {
        if (!_ticking.TryEnter())
            return; // the disk stalls
        try
        {
            var jump = _journal.TakeJump();

            // Twice, for a loop that had read the clock but was not yet waiting.
            if (jump is not null || _hasJumped)
                _journal.SignalJump();
            _hasJumped = jump is not null;
            if (jump is { } step && step.Duration() >= MinReported)
                _outcomes
                    .For(DependencyChecks.ClockJump, retention: ReportRetention)
                    .Failed($"{(step > TimeSpan.Zero ? "forward" : "back")} by {Durations.Text(step.Duration())}");
            _uptime += Interval;
            if (_hasJumped || _uptime >= _nextSave)
                Save();
        }
        finally
        {
            _ticking.Exit();
        }
    }

    void Save()
    {
        // Often at first, so that a daemon in a crash loop records at least half of its running time.
        _nextSave = _uptime + (_uptime < MaxSaveInterval ? _uptime : MaxSaveInterval);
        const string Target = "clock journal";
        try
        {
            _journal.Save();
            _outcomes.Forget(DependencyChecks.StateFiles, (_, target) => target == Target);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _outcomes.For(DependencyChecks.StateFiles, Target).Failed(failure.Message);
            _nextSave = _uptime + (5 * Interval);
        }
    }
}
