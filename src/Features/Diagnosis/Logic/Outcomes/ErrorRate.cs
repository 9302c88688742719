using Orchestrator.Model.Outcomes;

namespace Orchestrator.Diagnosis.Outcomes;

/// <summary>Outcomes of real use that keep failing, summed over their reporters.</summary>
/// <param name="Worst">The one with the most failures.</param>
public sealed record ErrorRate(long Failures, long Total, Outcome Worst)
{
    /// <summary>Below the share of one broken replica in five.</summary>
    public const int DefaultPercent = 15;

    /// <summary>Fewer are single errors, or the burst of a restart.</summary>
    const int MinIntervals = 4,
        MinConsecutive = 5;

    static readonly TimeSpan MinDuration = TimeSpan.FromSeconds(30),
        Recovery = TimeSpan.FromSeconds(15),
        MaxAge = TimeSpan.FromMinutes(5);

    /// <returns>Null unless failures have lasted, go on, and reach the percentage.</returns>
    public static ErrorRate? Of(IEnumerable<Outcome> outcomes, double percent = DefaultPercent)
    {
        var all = outcomes.ToList();
        var (failures, successes) = (all.Sum(each => each.Failures), all.Sum(each => each.Successes));
        var (failed, succeeded) = (all.Min(each => each.SinceFailure), all.Min(each => each.SinceSuccess));
        if (
            all.MaxBy(each => (each.Failures, each.ConsecutiveFailures)) is not { } worst
            || failed > MaxAge
            || (succeeded < failed && failed > Recovery)
        )
            return null;
        if (all.Exists(each => each.FailedIntervals >= MinIntervals))
            return 100.0 * failures >= percent * (failures + successes)
                ? new(failures, failures + successes, worst)
                : null;

        // What is seldom used has too few attempts in a minute.
        var consecutive = all.Sum(each => each.ConsecutiveFailures);
        return successes == 0 && consecutive >= MinConsecutive && all.Exists(each => each.FailingFor >= MinDuration)
            ? new(consecutive, consecutive, worst)
            : null;
    }

    /// <summary>As in "12 of the last 40".</summary>
    public override string ToString() => $"{Failures} of the last {Total}";
}
