using Cronos;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Jobs;

/// <summary>
/// The times of a CronJob's schedule in its time zone, with clocks that are put forward and back as Cronos has it: no time is left out, none comes twice. Where a day of the month and one of the
/// week are both said, either is enough (crontab(5)); Cronos wants both, so it is asked for each.
/// </summary>
sealed class CronTimes(CronJob cron)
{
    const int DayOfMonth = 2, DayOfWeek = 4, Fields = 5;

    readonly IReadOnlyList<CronExpression> _schedules = Parsed(CronText.WithoutLargeSteps(cron.Spec.Schedule));
    readonly TimeSpan? _interval = CronText.IntervalOf(cron.Spec.Schedule) is { } written
        ? TimeSpan.FromTicks(Math.Max(written.Ticks, CronText.MinInterval.Ticks))
        : null;
    readonly TimeZoneInfo _zone = cron.Spec.TimeZone is { } name && TimeZoneInfo.TryFindSystemTimeZoneById(name, out var found) ? found : TimeZoneInfo.Utc;

    /// <summary>The last time that is due and has had no job; null when there is none.</summary>
    public DateTimeOffset? LastDue(DateTimeOffset now)
    {
        if ((cron.Status.LastScheduleTime ?? cron.Metadata.CreationTimestamp) is not { } since || since >= now) return null;
        if (NextAfter(since) is not { } first || first > now) return null;
        if (_interval is { } interval) return NextAfter(now) - interval;

        // Years may have been missed: the last time is looked for backwards, in ever longer stretches.
        for (var span = TimeSpan.FromHours(1); ; span *= 4)
        {
            var from = now - since <= span ? since : now - span;
            var last = _schedules.SelectMany(each => each.GetOccurrences(from, now, _zone, fromInclusive: false, toInclusive: true)).Select(time => (DateTimeOffset?)time).Max();
            if (last is not null) return last.Value.ToUniversalTime();
            if (from == since) return first;
        }
    }

    public DateTimeOffset? NextAfter(DateTimeOffset now) =>
        _interval is { Ticks: > 0 } interval && (cron.Status.LastScheduleTime ?? cron.Metadata.CreationTimestamp) is { } since
            ? since.AddTicks(((long.Max(0, (now - since).Ticks) / interval.Ticks) + 1) * interval.Ticks)
            : _schedules.Select(each => each.GetNextOccurrence(now, _zone)?.ToUniversalTime()).Min();

    static IReadOnlyList<CronExpression> Parsed(string schedule)
    {
        var fields = schedule.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        var both = fields.Length == Fields && fields[DayOfMonth] is not ("*" or "?") && fields[DayOfWeek] is not ("*" or "?");
        try
        {
            return both ? [With(DayOfMonth), With(DayOfWeek)] : [CronExpression.Parse(schedule, CronFormat.Standard)];
        }
        catch (CronFormatException)
        {
            return []; // an interval; admission rejects anything else
        }

        CronExpression With(int anyOf) => CronExpression.Parse(string.Join(' ', fields.Select((field, at) => at == anyOf ? "*" : field)), CronFormat.Standard);
    }
}
