using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Evictions;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>What a node's session says of its lease.</summary>
/// <param name="Epoch">The session the lease belongs to; 0 when the node has none.</param>
/// <param name="Expired">True when the node has not renewed it in time.</param>
/// <param name="Lost">For how long every lease that it may have is over (<see cref="Revocation"/>), by a monotonic clock: nobody can set it forward, and with it what must not run twice.</param>
/// <param name="Silent">Since the lease was last renewed.</param>
/// <param name="IsAwaited">The node's machine answers, and its agent may yet come back from a restart.</param>
public sealed record LeaseObservation(long Epoch, bool Expired, TimeSpan Lost = default, TimeSpan Silent = default, bool IsAwaited = false);

/// <summary>
/// Tells living nodes from lost ones. The pods of a lost one are let go, so that their owners replace them; those that tolerate the loss, as a DaemonSet's do, stay its own for as long, and serve
/// nobody until it is back. Between the two stands a node whose agent is awaited: it gets no new pods, and those that it has serve on.
/// </summary>
public static class NodeHealth
{
    /// <summary>Why a node, and a pod that stays on it, is not ready.</summary>
    const string Lost = "NodeLost";

    /// <summary>Whether a node's lease was seen to run out, and it has not been seen to be back. Its beats get no answer then.</summary>
    public static bool IsSilent(Node node) => node.Status.Conditions.Find(NodeConditions.Ready) is { Status: ConditionStatus.Unknown };

    /// <param name="lease">Null when nobody could be asked: then nothing is concluded.</param>
    public static Plan Judge(ClusterState state, Node node, LeaseObservation? lease, DateTimeOffset now)
    {
        if (lease is null || (!lease.Expired && lease.Epoch != node.Status.SessionEpoch)) return Plan.Nothing;
        var awaited = lease.IsAwaited && node.Serves();
        var (status, reason, message) = (lease.Expired, awaited) switch
        {
            (false, _) => (ConditionStatus.True, "AgentReady", "the node's agent renews its lease"),
            (true, true) => (ConditionStatus.Unknown, NodeConditions.AgentSilent, "the node's agent has stopped renewing its lease, but its machine is reachable: its pods are kept for the restart grace period"),
            (true, false) => (ConditionStatus.Unknown, Lost, "the node's agent has stopped renewing its lease"),
        };
        var condition = new Condition { Type = NodeConditions.Ready, Status = status, Reason = reason, Message = message, LastTransitionTime = now };
        var present = node.Status.Conditions.Find(NodeConditions.Ready);
        var operations = new List<Operation>();
        if (present?.Status != status || (present.Reason == NodeConditions.AgentSilent && !awaited))
        {
            operations.Add(new UpdateStatus(node with { Status = node.Status with { Conditions = node.Status.Conditions.With(condition) } }));
            if (!lease.Expired) operations.AddRange(Back(state, node, now));
        }

        if (lease.Expired)
        {
            var fenced = IsFenced(node, lease.Lost);
            var leaving = state.PodsOn(node.Name).Where(pod => !awaited || (IsStoppedByFence(node, pod) ? fenced : IsUntouchedReplica(pod))); // what does not run is not waited for
            operations.AddRange(Left(node, leaving.Where(pod => !WaitsForNamedNode(state, pod)),
                present is { Status: ConditionStatus.Unknown, LastTransitionTime: { } since } ? since : now, now));
            // An earlier word that the node is back may still be on its way into the log.
            if (fenced && Freed(state, node).ToList() is [_, ..] freed) operations = [new Expect(node.Key, node.Metadata.Revision()), .. operations, .. freed];
        }

        return operations.Count == 0 ? Plan.Nothing : new Plan(operations, $"{node.Name}: {present?.Status.ToString() ?? "new"} -> {condition.Status} ({condition.Reason})");
    }

    /// <summary>Whether the agent's promise is due: what must run at most once may then run elsewhere.</summary>
    static bool IsFenced(Node node, TimeSpan lost) => Fencing.SecondsOf(node) is { } fence && IsSilent(node) && lost.TotalSeconds >= fence;

    /// <summary>Only a StatefulSet waits for a name to be free: other pods are replaced under new ones already.</summary>
    static IEnumerable<Operation> Freed(ClusterState state, Node node) => state.PodsOn(node.Name)
        .Where(pod => (pod.IsBeingDeleted() || pod.IsTerminal()) && !pod.AwaitsFinalizers() && IsStoppedByFence(node, pod))
        .Select(pod => new Delete(pod.Key, pod.Metadata.Uid, GraceSeconds: 0));

    static bool IsStoppedByFence(Node node, Pod pod) => Fencing.RunsAtMostOnce(pod) && Fencing.Covers(node, pod);

    static bool IsUntouchedReplica(Pod pod) => pod.Status is { Phase: PodPhase.Pending, StartTime: null } && ReplicaOwner.IsReplica(pod);

    // Its replacement would be bound to the same node and deleted again, without end.
    static bool WaitsForNamedNode(ClusterState state, Pod pod) => pod.Status.StartTime is null
        && pod.Metadata.Controller() is { } reference
        && WorkloadTraits.TemplateOf(state.OwnerOf(pod, reference))?.Spec.NodeName is not null;

    /// <param name="since">When the node was lost.</param>
    static IEnumerable<Operation> Left(Node node, IEnumerable<Pod> pods, DateTimeOffset since, DateTimeOffset now)
    {
        foreach (var pod in pods.Where(pod => !pod.IsTerminal()))
        {
            if (pod.IsReady()) yield return Readiness(pod, ConditionStatus.False, Lost, now); // also one that goes: else it is its service's last resort for as long as the node is away
            if (Fencing.WaitsForOperator(node, pod)) continue;
            if (pod.IsBeingDeleted() || !(Tolerance.EndOf(pod, NodeConditions.Unreachable, since) <= now)) continue;
            if (pod.FollowsKubernetes()) yield return Disrupted(pod, now);
            yield return new Delete(pod.Key, pod.Metadata.Uid);
        }
    }

    /// <summary>What was not ready for the node's sake alone is as its agent last said. What has changed meanwhile the agent tells itself.</summary>
    static IEnumerable<Operation> Back(ClusterState state, Node node, DateTimeOffset now) => state.PodsOn(node.Name)
        .Where(pod => !pod.IsBeingDeleted() && pod.Status.Conditions.Find(PodConditions.Ready) is { Status: ConditionStatus.False, Reason: Lost })
        .Select(pod => Readiness(pod, ConditionStatus.True, null, now));

    // It follows the update of the pod's readiness, which has checked the revision and changed it.
    static UpdateStatus Disrupted(Pod pod, DateTimeOffset now)
    {
        var left = pod.IsReady() ? (Pod)Readiness(pod, ConditionStatus.False, Lost, now).Resource : pod;
        var metadata = pod.IsReady() ? left.Metadata.Unversioned() : left.Metadata;
        return Disruption.Mark(left with { Metadata = metadata }, "DeletionByTaintManager", "its node is lost", now);
    }

    // Without its spec: all pods of a node are in one command.
    static UpdateStatus Readiness(Pod pod, ConditionStatus status, string? reason, DateTimeOffset now) => new(new Pod
    {
        Metadata = new ObjectMeta { Name = pod.Name, Namespace = pod.Namespace, Uid = pod.Metadata.Uid, ResourceVersion = pod.Metadata.ResourceVersion },
        Status = pod.Status with { Conditions = pod.Status.Conditions.With(new Condition { Type = PodConditions.Ready, Status = status, Reason = reason, LastTransitionTime = now }) },
    });
}
