namespace Orchestrator.Model.Values;

/// <summary>Delays between attempts that double up to a limit.</summary>
public static class Backoff
{
    /// <param name="failures">In a row, from 1.</param>
    public static TimeSpan After(int failures, TimeSpan first, TimeSpan max) =>
        Min(first * (1L << int.Clamp(failures - 1, 0, 20)), max);

    /// <param name="last">Null before the first failure.</param>
    public static TimeSpan Next(TimeSpan? last, TimeSpan first, TimeSpan max) => Min(last * 2 ?? first, max);

    public static TimeSpan Next(TimeSpan last, TimeSpan max) => Min(last * 2, max);

    static TimeSpan Min(TimeSpan delay, TimeSpan max) => delay < max ? delay : max;
}
