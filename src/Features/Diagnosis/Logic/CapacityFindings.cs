using Orchestrator.Model.Meta;
using Orchestrator.Model.Values;

namespace Orchestrator.Diagnosis;

/// <summary>Disks and volumes that are filling up.</summary>
public static class CapacityFindings
{
    /// <summary>Between image garbage collection (85 %) and eviction (90 %).</summary>
    const int ProblemPercent = 87;

    /// <summary>Lower, so that usage around the threshold is one alert.</summary>
    const int ResolvedPercent = 85;

    public static Finding? Of(ResourceKey subject, long usedBytes, long availableBytes, double? threshold = null)
    {
        var percent = (int)(100.0 * usedBytes / Math.Max(1, usedBytes + availableBytes));
        if (percent < (threshold ?? ProblemPercent) - (ProblemPercent - ResolvedPercent))
            return null;
        var (what, advice) = subject.Namespace is ""
            ? ("disk", "free space or enlarge the disk; see `orch top volumes` and `orch image prune`")
            : ("volume", "delete files, or raise the claim's spec.resources.requests.storage");
        return new(subject, $"its {what} is {percent} % full, with {ByteSize.Text(availableBytes)} left")
        {
            AlertName = AlertNames.DiskFilling,
            InProgress = percent < (threshold ?? ProblemPercent),
            Advice = advice,
        };
    }

    public static Finding? OfInodes(ResourceKey claim, int percent) =>
        percent < ResolvedPercent
            ? null
            : new(claim, $"its volume's filesystem uses {percent} % of its inodes")
            {
                AlertName = AlertNames.DiskFilling,
                InProgress = percent < ProblemPercent,
                Advice = "delete small files, which `du --inodes` finds, or enlarge the filesystem",
            };

    /// <summary>A missing measurement neither starts nor resolves an alert.</summary>
    public static Finding Unknown(ResourceKey subject) =>
        new(subject, "its disk usage is unknown") { AlertName = AlertNames.DiskFilling, InProgress = true };
}
