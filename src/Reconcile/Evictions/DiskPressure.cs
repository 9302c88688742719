using System.Globalization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.Reconcile.Evictions;

/// <summary>What one volume takes of the node's disk.</summary>
/// <param name="Claim">As namespace/name; null if no pod on the node has named it.</param>
/// <param name="Requested">The claim's request in bytes.</param>
public sealed record ClaimUsage(string Volume, string Path, string? Claim, long Requested, long Bytes, long Inodes)
{
    /// <summary>The running pods that mount it for writing.</summary>
    public IReadOnlyList<Pod> Writers { get; init; } = [];
}

/// <summary>The free space of the node's disk and the volumes on it, at one time.</summary>
public sealed record DiskSample(IReadOnlyDictionary<Signal, Supply> Supplies, IReadOnlyList<ClaimUsage> Claims)
{
    /// <summary>Volumes that existed and were not measured; their growth since is unknown.</summary>
    public IReadOnlyCollection<string> Unmeasured { get; init; } = [];
}

/// <summary>Decides who has filled a node's disk or used up its inodes, and whose eviction helps.</summary>
public static class DiskPressure
{
    /// <summary>Usage counts from half a percent of the disk on, and on large disks from these amounts on.</summary>
    const int SignificantPart = 200;
    const long SignificantBytes = 256 << 20;
    const long SignificantInodes = 10_000;

    const int MaxNamed = 3;

    /// <summary>An agent's text is stored in the node's condition, which has to stay small.</summary>
    const int MaxSummaryLength = 2000;

    /// <summary>The least amount that is worth naming, or evicting a pod for.</summary>
    public static long Significant(Signal signal, Supply supply) =>
        Math.Clamp(supply.Capacity / SignificantPart, 1, signal == Signal.Disk ? SignificantBytes : SignificantInodes);

    /// <summary>
    /// The claim beyond its request that took most of what the disk has lost since an earlier sample. Evicting its pods
    /// frees nothing, but stops the growth; so a large claim that is not growing is never chosen.
    /// </summary>
    public static ClaimUsage? Filler(Signal signal, DiskSample before, DiskSample now)
    {
        var lost = before.Supplies[signal].Available - now.Supplies[signal].Available;
        var least = Math.Max(lost / 2, Significant(signal, now.Supplies[signal]));
        return now
            .Claims.Where(claim =>
                claim.Writers.Any(IsEvictable) && (signal == Signal.Inodes || claim.Bytes > claim.Requested)
            )
            .Where(claim => !before.Unmeasured.Contains(claim.Volume) && Growth(claim) >= least)
            .MaxBy(Growth);

        long Growth(ClaimUsage claim) =>
            Usage(signal, claim)
            - before.Claims.Where(each => each.Volume == claim.Volume).Sum(each => Usage(signal, each));
    }

    /// <summary>The pod to evict for its own files. Null if that would free too little to matter.</summary>
    public static PodConsumption? Victim(Threshold threshold, Supply supply, IEnumerable<PodConsumption> pods)
    {
        var signal = threshold.Signal;
        var candidates = pods.Where(pod => IsEvictable(pod.Pod) && Usage(signal, pod) >= Significant(signal, supply))
            .ToList();
        var freed = candidates.Sum(pod => Usage(signal, pod));
        if (freed < (threshold.Of(supply) - supply.Available) / 2)
            return null;
        // A pod that holds most of it has filled the disk, and no priority lets it push the others out first.
        return candidates.Find(pod => Usage(signal, pod) - Requested(signal, pod.Pod) > freed / 2)
            ?? NodePressure.Victim(signal, candidates);
    }

    public static bool IsEvictable(Pod pod) => pod.Spec.Priority is not >= NodePressure.SystemCritical;

    /// <summary>The status message of a pod that is evicted for its claim.</summary>
    public static string Message(Signal signal, ClaimUsage claim) =>
        $"The node was low on resource: {(signal == Signal.Disk ? "disk" : "inodes")}. The {Describe(signal, claim)}. "
        + "The pod was stopped to keep it from writing more, and the files are kept: delete some, or enlarge the disk.";

    /// <summary>Names the largest users. Amounts are rounded, because each new text costs a write to the store.</summary>
    public static string Summary(Signal signal, DiskSample sample, IEnumerable<PodConsumption> pods)
    {
        var largest = sample
            .Claims.Select(claim => (Amount: Usage(signal, claim), Text: Describe(signal, claim)))
            .Concat(
                pods.Select(pod =>
                    (
                        Amount: Usage(signal, pod),
                        Text: $"pod {pod.Pod.Namespace}/{pod.Pod.Name} uses {Amount(signal, Usage(signal, pod))}"
                    )
                )
            )
            .Where(each => each.Amount >= Significant(signal, sample.Supplies[signal]))
            .OrderByDescending(each => each.Amount)
            .Take(MaxNamed)
            .Select(each => each.Text);
        return string.Join(
            "; ",
            largest.DefaultIfEmpty(
                "no pod or claim uses much of it, so look at images and at files outside the cluster"
            )
        );
    }

    /// <summary>The node with an agent's summary in its DiskPressure condition; null if it has that already.</summary>
    public static Node? WithSummary(Node node, string summary)
    {
        if (
            node.Status.Conditions.Find(NodeConditions.DiskPressure)
            is not { Status: ConditionStatus.True, Message: { } present } condition
        )
            return null;
        var plain = present.Split(':')[0];
        var message = summary.Length == 0 ? plain : $"{plain}: {summary[..Math.Min(summary.Length, MaxSummaryLength)]}";
        return message == present
            ? null
            : node with
            {
                Status = node.Status with
                {
                    Conditions = node.Status.Conditions.With(condition with { Message = message }),
                },
            };
    }

    static string Describe(Signal signal, ClaimUsage claim)
    {
        var requested =
            signal == Signal.Disk && claim.Claim is not null
                ? $" (requested {Quantity.FromBytes(claim.Requested)})"
                : "";
        var name = claim.Claim is null ? $"volume {claim.Volume}" : $"claim {claim.Claim}";
        return $"{name} uses {Amount(signal, Usage(signal, claim))}{requested} in {claim.Path}";
    }

    static string Amount(Signal signal, long amount)
    {
        if (signal == Signal.Inodes)
            return string.Create(CultureInfo.InvariantCulture, $"{TwoDigits(amount)} inodes");
        var shift =
            amount >= 10L << 30 ? 30
            : amount >= 10L << 20 ? 20
            : 10;
        return Quantity.FromBytes(TwoDigits(amount >> shift) << shift).ToString();
    }

    static long TwoDigits(long number) => number < 100 ? number : TwoDigits(number / 10) * 10;

    static long Usage(Signal signal, ClaimUsage claim) => signal == Signal.Disk ? claim.Bytes : claim.Inodes;

    static long Usage(Signal signal, PodConsumption pod) => signal == Signal.Disk ? pod.Disk : pod.Inodes;

    static long Requested(Signal signal, Pod pod) =>
        signal == Signal.Disk
            ? pod.Spec.Lasting().Sum(container => container.Resources.RequestOf(ResourceNames.EphemeralStorage).Units)
            : 0;
}
