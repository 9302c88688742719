namespace Orchestrator.NodeHost.Hosting;

/// <summary>
/// The system's time, with periodic timers in phase, so that they share a wake-up: waking costs an idle process more
/// than its loops' work. Only the first tick moves, and only earlier. Delays and timeouts are untouched.
/// </summary>
sealed class AlignedTime : TimeProvider
{
    static readonly long[] GridsMilliseconds = [1000, 500, 250];

    public static TimeProvider Instance { get; } = new AlignedTime();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(callback, state, FirstTick(dueTime, period, Environment.TickCount64), period);

    internal static TimeSpan FirstTick(TimeSpan dueTime, TimeSpan period, long nowMilliseconds)
    {
        if (dueTime != period || period <= TimeSpan.Zero)
            return dueTime;
        foreach (var grid in GridsMilliseconds)
        {
            if (period.Ticks % (grid * TimeSpan.TicksPerMillisecond) == 0)
                return dueTime - TimeSpan.FromMilliseconds(nowMilliseconds % grid);
        }

        return dueTime;
    }
}
