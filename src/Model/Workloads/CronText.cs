using System.Globalization;
using System.Text.RegularExpressions;

namespace Orchestrator.Model.Workloads;

/// <summary>The forms of a CronJob's schedule that Kubernetes accepts and Cronos does not.</summary>
public static partial class CronText
{
    /// <summary>Jobs are named by their minute.</summary>
    public static readonly TimeSpan MinInterval = TimeSpan.FromMinutes(1);

    const int MaxIntervalDays = 3650;

    static readonly (int First, int Last)[] Ranges = [(0, 59), (0, 23), (1, 31), (1, 12), (0, 6)];

    /// <summary>The interval of a schedule such as <c>@every 1h30m</c>; null for any other.</summary>
    public static TimeSpan? IntervalOf(string schedule)
    {
        if (Every().Match(schedule) is not { Success: true, Groups: var groups })
            return null;
        var seconds = groups["amount"]
            .Captures.Zip(groups["unit"].Captures)
            .Sum(part =>
                double.Parse(part.First.Value, CultureInfo.InvariantCulture)
                * (
                    part.Second.Value switch
                    {
                        "h" => 3600,
                        "m" => 60,
                        "s" => 1,
                        _ => 0.001,
                    }
                )
            );
        return seconds <= MaxIntervalDays * 86400.0 ? TimeSpan.FromSeconds((long)seconds) : null;
    }

    /// <summary>Replaces a step beyond its field's range, as in <c>*/60</c>, by the one value that it selects.</summary>
    public static string WithoutLargeSteps(string schedule)
    {
        var fields = schedule.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        return fields.Length == Ranges.Length ? string.Join(' ', fields.Zip(Ranges, Replace)) : schedule;

        static string Replace(string field, (int First, int Last) range) =>
            Step()
                .Replace(field, match => int.Parse(match.Groups["step"].Value, CultureInfo.InvariantCulture)
                    <= range.Last
                        ? match.Value
                    : match.Groups["first"] is { Success: true } first ? first.Value
                    : range.First.ToString(CultureInfo.InvariantCulture));
    }

    [GeneratedRegex(@"\A@every (?:(?<amount>[0-9]{1,9}(?:\.[0-9]{1,9})?)(?<unit>ms|[hms]))+\z")]
    private static partial Regex Every();

    [GeneratedRegex(@"(?<=\A|,)(?:[*?]|(?<first>\w+)(?:-\w+)?)/(?<step>[0-9]{1,9})(?=,|\z)")]
    private static partial Regex Step();
}
