namespace Orchestrator.Model.Meta;

/// <summary>
/// Moves a past timestamp forward by the time that only the wall clock claims to have passed since: jumps and downtime.
/// A deadline that counts from the result does not end early.
/// </summary>
public delegate DateTimeOffset TimeRebase(DateTimeOffset timestamp);

/// <summary>Rules for timestamps that a wrong clock may have written.</summary>
public static class StoredTimes
{
    /// <summary>Skew and steps back up to this are waited out, so that nothing runs twice.</summary>
    public static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(10);

    /// <summary>Whether the time of a past event is so far ahead that one of the two clocks was wrong.</summary>
    public static bool IsFuture(DateTimeOffset? time, DateTimeOffset now) => time - now > Tolerance;

    public static DateTimeOffset? Repair(DateTimeOffset? time, DateTimeOffset now) =>
        IsFuture(time, now) ? now.AddTicks(-(now.Ticks % TimeSpan.TicksPerSecond)) : time;

    /// <param name="rebase">Null trusts the wall clock.</param>
    public static DateTimeOffset Apply(this TimeRebase? rebase, DateTimeOffset timestamp) =>
        rebase?.Invoke(timestamp) ?? timestamp;
}
