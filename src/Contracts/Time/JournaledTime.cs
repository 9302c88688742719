namespace Orchestrator.Contracts.Time;

/// <summary>A daemon's clock. It carries the journal to all code that has a clock.</summary>
public sealed class JournaledTime(TimeProvider inner, ClockJournal journal) : TimeProvider
{
    public ClockJournal Journal => journal;

    public override long TimestampFrequency => inner.TimestampFrequency;

    public override DateTimeOffset GetUtcNow() => inner.GetUtcNow();

    public override long GetTimestamp() => inner.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        inner.CreateTimer(callback, state, dueTime, period);
}

/// <summary>Guards against jumps of the wall clock. A clock without a journal is trusted.</summary>
public static class ClockJumps
{
    /// <inheritdoc cref="ClockJournal.NextJump"/>
    public static CancellationToken NextJump(this TimeProvider clock) =>
        (clock as JournaledTime)?.Journal.NextJump ?? CancellationToken.None;

    /// <inheritdoc cref="Model.Meta.TimeRebase"/>
    public static DateTimeOffset Rebase(this TimeProvider clock, DateTimeOffset timestamp) =>
        (clock as JournaledTime)?.Journal.Rebase(timestamp) ?? timestamp;

    /// <summary>Whether both clocks agree that so much time has passed since a timestamp.</summary>
    public static bool HasElapsed(this TimeProvider clock, DateTimeOffset since, TimeSpan age) =>
        clock.GetUtcNow() - clock.Rebase(since) >= age; // in this order, the journal has seen any jump before the reading

    /// <summary>For intervals within this process. It is not a date.</summary>
    public static DateTimeOffset GetMonotonicNow(this TimeProvider clock) =>
        clock is JournaledTime ? DateTimeOffset.UnixEpoch + clock.GetElapsedTime(0) : clock.GetUtcNow();
}
