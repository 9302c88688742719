using System.Globalization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Evictions;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>When a pod of a silent node is evicted.</summary>
/// <param name="At">Null if it is kept until the node returns or the operator acts.</param>
/// <param name="Explanation">For users; it continues a sentence about the node.</param>
public sealed record EvictionVerdict(DateTimeOffset? At, string Explanation);

/// <summary>
/// What becomes of the pods of a silent node, for every workload kind: act at once where that can be undone, and wait
/// where it cannot. This is the table of docs/node-failure.md.
/// </summary>
/// <param name="DefaultToleration">For pods without a toleration of the unreachable taint.</param>
public sealed record NodeFailurePolicy(TimeSpan DefaultToleration)
{
    /// <summary>The reason of the DisruptionTarget condition of an evicted pod, as upstream.</summary>
    internal const string EvictionReason = "DeletionByTaintManager";

    /// <summary>Compose services use Recreate only to order their updates.</summary>
    const string ComposeServiceLabel = "compose.orchestrator/service";

    /// <summary>With upstream's default toleration.</summary>
    public static NodeFailurePolicy Default { get; } = new(TimeSpan.FromSeconds(300));

    /// <summary>Whether an extra copy of the pod should run elsewhere while its node is silent.</summary>
    public static bool NeedsSubstitute(ClusterState state, Pod pod) =>
        NodeOf(state, pod) is { } node
        && (NodeHealth.IsSilent(node) || NodeHealth.IsStoppingPods(node))
        && (!node.Serves() || pod.Status is { Phase: PodPhase.Pending, StartTime: null })
        && AllowsExtraCopy(state, pod)
        && !pod.IsStopRequested()
        && !pod.IsStopped()
        && PodMobility.Obstacle(state, pod) is null;

    /// <summary>Whether a Recreate rollout has to wait for this pod of an old revision.</summary>
    public static bool BlocksRecreate(ClusterState state, Pod pod) =>
        !pod.IsTerminal()
        && NodeOf(state, pod) is { } node
        && (node.IsReady() || !(IsEvicted(pod) || NeedsSubstitute(state, pod)));

    /// <param name="node">The pod's node, which is silent.</param>
    public EvictionVerdict EvictionOf(ClusterState state, Node node, Pod pod)
    {
        // Its replacement would be bound to the same node and evicted again, without end.
        if (pod.Status.StartTime is null && PodMobility.NamesItsNode(state, pod))
            return Kept("its template names this node");
        if (pod.Metadata.Controller()?.Kind == DaemonSet.KindName)
            return Kept("it belongs to a DaemonSet");
        if (IsConfirmedStopped(node, pod))
            return new(DateTimeOffset.MinValue, "it is out of service");
        if (Fencing.WaitsForOperator(node, pod))
            return Kept(PodMobility.Obstacle(state, pod) ?? "it has no automatic failover and may still be running");

        var since = TolerationStart(node);
        var hasOwn = pod.Spec.Tolerations.Any(each => each.Tolerates(NodeConditions.Unreachable));
        var isFenced = Fencing.RunsAtMostOnce(pod);
        if (!hasOwn && PodMobility.Obstacle(state, pod, ignoresAccessModes: isFenced) is { } obstacle)
            return Kept(obstacle);
        var end =
            hasOwn ? Tolerance.EndOf(pod, NodeConditions.Unreachable, since)
            : isFenced ? since
            : since + DefaultToleration;
        return end is null ? Kept("it tolerates an unreachable node without limit")
            : EvictionBrake.IsEngaged(node) ? Kept("evictions are paused")
            : isFenced && !hasOwn ? new(end, "the pod is replaced once its fence has stopped it")
            : new(
                end,
                string.Create(CultureInfo.InvariantCulture, $"unless it returns, the pod is evicted at {end:u}")
            );

        static EvictionVerdict Kept(string because) => new(null, $"the pod is kept, because {because}");
    }

    /// <summary>When the node went silent, or when the brake was released after that.</summary>
    internal static DateTimeOffset TolerationStart(Node node) =>
        node.Status.Conditions.Find(NodeConditions.Ready) is var ready
        && (ready?.LastUpdateTime ?? ready?.LastTransitionTime) is { } time
            ? time
            : DateTimeOffset.UnixEpoch;

    /// <summary>The operator says that the silent node is powered off (KEP-2268).</summary>
    internal static bool IsOutOfService(Node node) => OutOfServiceTaints(node).Any();

    internal static bool IsConfirmedStopped(Node node, Pod pod) =>
        OutOfServiceTaints(node)
            .Any(taint => pod.IsBeingDeleted() || !pod.Spec.Tolerations.Any(each => each.Tolerates(taint)));

    internal static bool IsEvicted(Pod pod) =>
        pod.IsBeingDeleted() && pod.Status.Conditions.Find(PodConditions.DisruptionTarget)?.Reason == EvictionReason;

    internal static Node? NodeOf(ClusterState state, Pod pod) =>
        pod.Spec.NodeName is { } name ? state.Find<Node>(Node.KindName, "", name) : null;

    static IEnumerable<Taint> OutOfServiceTaints(Node node) =>
        node.Serves() ? [] : node.Spec.Taints.Where(each => each.Key == Csi.Attachments.OutOfService);

    static bool AllowsExtraCopy(ClusterState state, Pod pod) =>
        ReplicaOwner.Controlling(state, pod) is { } set
        && (!Replacement.IsRecreated(state, set.Resource) || pod.Metadata.Labels.ContainsKey(ComposeServiceLabel))
        && !PodMobility.HasSingleWriterVolume(state, pod);
}
