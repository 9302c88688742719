using Orchestrator.Contracts;
using static Orchestrator.Contracts.LogGap.Types;

namespace Orchestrator.NodeAgent.Logs.History;

/// <summary>Keeps the stored gaps of a namespace bounded. Merging widens a gap and never hides one.</summary>
static class GapList
{
    public const int MaxEntries = 128;

    /// <param name="workload">Its hash; 0 for all.</param>
    public static void Add(this StoredGaps gaps, uint workload, LogGap gap)
    {
        // Eviction takes the oldest first, so its gaps adjoin.
        if (
            gap.Reason is Reason.SizeLimit or Reason.DiskPressure
            && gaps.Entries.FirstOrDefault(each => each.Workload == workload && each.Gap.Reason == gap.Reason)
                is { } same
        )
            Widen(same.Gap, gap);
        else
            gaps.Entries.Add(new StoredGaps.Types.Entry { Workload = workload, Gap = gap });
        if (gaps.Entries.Count <= MaxEntries)
            return;

        // There are far fewer reasons than entries, so the largest group has two.
        var group = gaps.Entries.GroupBy(each => (each.Gap.Reason, each.Workload))
            .FirstOrDefault(each => each.Count() > 1)
            ?.ToList()
            ?? [.. gaps.Entries.GroupBy(each => each.Gap.Reason).First(each => each.Count() > 1)];
        var (first, second) = (group[0], group[1]);
        gaps.Entries.Remove(second);
        Widen(first.Gap, second.Gap);
        first.Workload = first.Workload == second.Workload ? first.Workload : 0;
    }

    static void Widen(LogGap gap, LogGap other)
    {
        gap.FromMilliseconds = long.Min(gap.FromMilliseconds, other.FromMilliseconds);
        gap.ToMilliseconds = long.Max(gap.ToMilliseconds, other.ToMilliseconds);
        gap.Detail = gap.Detail == other.Detail ? gap.Detail : "";
    }
}
