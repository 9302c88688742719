using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.Reconcile.ReplicaSets;

/// <summary>
/// Pairs a set's pods on silent nodes with their substitutes. An original and its substitutes count as one replica, so
/// that scaling and rollouts go on as without them.
/// </summary>
sealed class Substitutes
{
    /// <summary>A returned node's pods show their last known status until its agent has reported, and the node may flap.</summary>
    static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(5);

    /// <summary>How long after its node's return an original may take to get ready, as after a reboot.</summary>
    static readonly TimeSpan RecoveryTime = TimeSpan.FromMinutes(5);

    readonly ClusterState _state;
    readonly int _minReadySeconds;
    readonly DateTimeOffset _now;

    /// <param name="pods">The set's pods that are meant to stay.</param>
    public Substitutes(ClusterState state, List<Pod> pods, int minReadySeconds, DateTimeOffset now)
    {
        (_state, _minReadySeconds, _now) = (state, minReadySeconds, now);
        var names = pods.Select(pod => pod.Name).ToHashSet(StringComparer.Ordinal);

        // Only a pod that stands in for none is an original, whatever users write into the annotation.
        var roots = pods.Where(pod => !names.Contains(Substitution.OriginalName(pod) ?? ""))
            .Select(pod => pod.Name)
            .ToHashSet(StringComparer.Ordinal);
        var byOriginal = pods.ToLookup(pod =>
            Substitution.OriginalName(pod) is { } name && roots.Contains(name) ? name : ""
        );
        Originals = [.. byOriginal[""]];
        foreach (var original in Originals)
        {
            var needsOne = NodeFailurePolicy.NeedsSubstitute(state, original);
            var its = byOriginal[original.Name];
            if (
                needsOne
                && roots.Contains(original.Name)
                && its.All(pod => NodeFailurePolicy.NeedsSubstitute(state, pod))
            )
                Uncovered.Add(original);
            if (byOriginal.Contains(original.Name))
                Resolve(original, [.. BestFirst(its)]);
        }
    }

    /// <summary>One pod for each replica.</summary>
    public List<Pod> Originals { get; }

    /// <summary>The originals that need a new substitute.</summary>
    public List<Pod> Uncovered { get; } = [];

    public List<Pod> Surplus { get; } = [];

    /// <summary>The names of all but the best pod of each replica, which the set's status leaves out.</summary>
    public HashSet<string> Uncounted { get; } = new(StringComparer.Ordinal);

    public DateTimeOffset? NextCheck { get; private set; }

    void Resolve(Pod original, List<Pod> substitutes)
    {
        Uncounted.UnionWith(BestFirst([original, .. substitutes]).Skip(1).Select(pod => pod.Name));
        var best = substitutes[0];
        if (ReturnedAt(original) is not { } returned)
        {
            if (substitutes.Count > 1 && best.IsReady() && HasCome(ReturnedAt(best) + SettleTime))
                Surplus.AddRange(substitutes.Skip(1));
        }
        else if (
            best.Spec.NodeName is null
            || (HasCome(returned + SettleTime) && HasCome(original.AvailableFrom(_minReadySeconds, _now)))
        )
        {
            Surplus.AddRange(substitutes);
        }
        else if (!original.IsReady() && HasCome(returned + RecoveryTime))
        {
            Surplus.AddRange(best.IsReady() ? [original] : substitutes);
        }
    }

    /// <summary>Since when the pod's node is ready; null if it is not.</summary>
    DateTimeOffset? ReturnedAt(Pod pod) =>
        NodeFailurePolicy.NodeOf(_state, pod)?.Status.Conditions.Find(NodeConditions.Ready)
            is { Status: ConditionStatus.True } ready
            ? ready.LastTransitionTime ?? DateTimeOffset.UnixEpoch
            : null;

    /// <summary>Also notes a time to come as the next check.</summary>
    bool HasCome(DateTimeOffset? time)
    {
        if (time > _now && !(NextCheck < time))
            NextCheck = time;
        return time <= _now;
    }

    IEnumerable<Pod> BestFirst(IEnumerable<Pod> pods) =>
        pods.OrderBy(pod => pod.AvailableFrom(_minReadySeconds, _now) ?? DateTimeOffset.MaxValue)
            .ThenBy(pod => pod.Spec.NodeName is null);
}
