using Orchestrator.Contracts;
using Orchestrator.Contracts.Telemetry;
using static Orchestrator.ControlPlane.Telemetry.MetricsStore;

namespace Orchestrator.ControlPlane.Telemetry;

/// <summary>The times at which no server recorded anything.</summary>
static class UnknownTimes
{
    /// <returns>Oldest first, without overlaps.</returns>
    public static List<TimeRange> Find(
        MetricsStore metrics,
        IncidentStore incidents,
        long since,
        long until,
        DateTimeOffset now
    )
    {
        var outages = incidents
            .Incidents(since, until, Downtime.IsOutage)
            .Select(each => new TimeRange
            {
                SinceMilliseconds = each.StartMilliseconds,
                UntilMilliseconds = each.EndMilliseconds,
            });
        var last = int.Min(MetricPoints.MinuteOf(until - 1) + 1, MetricPoints.MinuteOf(now) - 1);
        List<TimeRange> merged = [];
        foreach (
            var range in MissingMinutes(metrics, MetricPoints.MinuteOf(since), last)
                .Concat(outages)
                .OrderBy(each => each.SinceMilliseconds)
        )
        {
            if (merged is [.., var previous] && range.SinceMilliseconds <= previous.UntilMilliseconds)
                previous.UntilMilliseconds = long.Max(previous.UntilMilliseconds, range.UntilMilliseconds);
            else
                merged.Add(range);
        }

        return merged;
    }

    /// <summary>A restart may miss one minute, which is too short to name.</summary>
    static IEnumerable<TimeRange> MissingMinutes(MetricsStore metrics, int first, int last)
    {
        var next = first;
        var recorded =
            from day in metrics.Days()
            where day >= first / MinutesPerDay && day <= last / MinutesPerDay
            from each in metrics.Reporters(day).Index()
            let minute = (day * MinutesPerDay) + each.Index
            where each.Item > 0 && minute >= first && minute < last
            select minute;
        foreach (var minute in recorded.Append(last))
        {
            if (minute - next > 1 && next > 0)
                yield return new()
                {
                    SinceMilliseconds = MetricPoints.MillisecondsOf(next),
                    UntilMilliseconds = MetricPoints.MillisecondsOf(minute),
                };
            next = minute + 1;
        }
    }
}
