using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.Reconcile.Garbage;

/// <summary>Deletes the pods of a node that is not part of the cluster, and so can't confirm that they stopped.</summary>
public sealed record RemovedNodePods(string NodeName) : GarbageTask
{
    /// <summary>
    /// A StatefulSet's pod keeps its name for its grace period, a lease and this: by then the node's fence has stopped
    /// it. A pod without a fence is replaced too: by removing the node, the operator confirms that it has stopped.
    /// </summary>
    internal static readonly TimeSpan Fence = ClusterTiming.RemovalFence;

    /// <summary>How long a pod that was created with a nodeName waits for that node to join, as upstream.</summary>
    static readonly TimeSpan JoinWait = TimeSpan.FromSeconds(40);

    public TimeRebase? Rebase { get; init; }

    public override string Subject => $"pods of node {NodeName}";

    public override Plan Reconcile(ClusterState state, DateTimeOffset now, TimeSpan nodeLease) =>
        AreDue(state, NodeName)
            ? PlanBatch.Combine(
                state
                    .PodsOn(NodeName)
                    .Where(pod => !pod.AwaitsFinalizers())
                    .Select(pod => Collect(pod, now, nodeLease)),
                now
            )
            : Plan.Nothing;

    internal static bool AreDue(ClusterState state, string node) => state.Find<Node>(Node.KindName, "", node) is null;

    Plan Collect(Pod pod, DateTimeOffset now, TimeSpan nodeLease)
    {
        var neverPlaced = pod.Status.StartTime is null && !pod.Status.Conditions.IsTrue(PodConditions.PodScheduled);
        if (neverPlaced && !pod.IsBeingDeleted() && pod.Metadata.CreationTimestamp + JoinWait is { } end && end > now)
            return new([], NextCheck: end);

        var because = $"{pod.Key}: node {NodeName} is gone";
        var grace = TimeSpan.FromSeconds(pod.Metadata.DeletionGracePeriodSeconds ?? 0);
        var stopped = Rebase.Apply((pod.Metadata.DeletionTimestamp ?? now) - grace) + grace + nodeLease + Fence;
        if (!Fencing.RunsAtMostOnce(pod) || stopped <= now)
            return new([new Delete(pod.Key, pod.Metadata.Uid, GraceSeconds: 0)], because);
        return pod.IsBeingDeleted()
            ? new([], NextCheck: stopped)
            : new([new Delete(pod.Key, pod.Metadata.Uid)], because, stopped);
    }
}
