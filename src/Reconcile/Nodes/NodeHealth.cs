using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>What a node's session says of its lease.</summary>
/// <param name="Epoch">The session the lease belongs to; 0 when the node has none.</param>
/// <param name="Expired">True when the node has not renewed it in time.</param>
/// <param name="Lost">For how long every lease that it may have is over (<see cref="Revocation"/>), by a monotonic clock: nobody can set it forward, and with it what must not run twice.</param>
/// <param name="Silent">Since the lease was last renewed.</param>
/// <param name="IsAwaited">The node's machine answers, and its agent may yet come back from a restart.</param>
public sealed record LeaseObservation(
    long Epoch,
    bool Expired,
    TimeSpan Lost = default,
    TimeSpan Silent = default,
    bool IsAwaited = false
)
{
    /// <summary>How long this leader has seen the lease expired without a pause of its own, by a monotonic clock.</summary>
    public TimeSpan Witnessed { get; init; } = TimeSpan.MaxValue;

    /// <summary>The nodes whose heartbeats are overdue. One cut ends leases up to a heartbeat apart.</summary>
    public IReadOnlyCollection<string> Overdue { get; init; } = [];
}

/// <summary>Turns a node's lease into its Ready condition, and applies <see cref="NodeFailurePolicy"/> to its pods.</summary>
public static class NodeHealth
{
    /// <summary>Why a silent node, and a pod on it, is not ready. Released clients know it by this name.</summary>
    const string Lost = "NodeLost";

    const string Silence = "the node's agent has stopped renewing its lease";

    /// <summary>A toleration may have run out while no server could hear the node: it gets this long to reconnect.</summary>
    static readonly TimeSpan MinWitnessed = ClusterTiming.MaxSessionSilence * 3;

    /// <summary>Later than this, another node's overdue heartbeat is not part of the same cut.</summary>
    static readonly TimeSpan SameCut = ClusterTiming.NodeHeartbeat * 3;

    /// <summary>Whether a node's lease was seen to run out, and it has not been seen to be back. Its beats get no answer then.</summary>
    public static bool IsSilent(Node node) =>
        node.Status.Conditions.Find(NodeConditions.Ready) is { Status: ConditionStatus.Unknown };

    /// <summary>Whether the node is shutting down and still has its lease, so that its pods may still run.</summary>
    internal static bool IsStoppingPods(Node node) =>
        node.Status.Conditions.Find(NodeConditions.Ready)?.Reason == HostConditions.ShuttingDown;

    /// <summary>Whether only the silence of its node makes the pod not ready.</summary>
    internal static bool WasReady(Pod pod) =>
        !pod.IsBeingDeleted()
        && pod.Status.Conditions.Find(PodConditions.Ready) is { Status: ConditionStatus.False, Reason: Lost };

    /// <param name="lease">Null when nobody could be asked: then nothing is concluded.</param>
    /// <param name="policy">Null for the default one.</param>
    public static Plan Judge(
        ClusterState state,
        Node node,
        LeaseObservation? lease,
        DateTimeOffset now,
        NodeFailurePolicy? policy = null,
        TimeRebase? rebase = null
    )
    {
        // A placeholder has no lease, and would count as ready for the length of one.
        if (node.Status.SessionEpoch == 0 && node.Annotation(VolumeAnnotations.Expected) is not null)
            return Plan.Nothing;
        var staysReady = node.IsReady() && !HostReports.IsShuttingDown(node);
        if (lease is null || (!lease.Expired && (staysReady || lease.Epoch != node.Status.SessionEpoch)))
            return Plan.Nothing;
        var present = node.Status.Conditions.Find(NodeConditions.Ready);
        var condition = ReadyCondition(state, node, lease, now);
        var changes =
            (present?.Status, present?.Reason, present?.Message)
            != (condition.Status, condition.Reason, condition.Message);
        var judged = changes
            ? node with
            {
                Status = node.Status with { Conditions = node.Status.Conditions.With(condition) },
            }
            : node;
        var isFenced = IsSilent(node) && lease.Lost.TotalSeconds >= Fencing.SecondsOf(node);
        var pods = state.PodsOn(node.Name);

        // On a return, the agent itself reports what has changed meanwhile.
        List<Operation> operations = lease.Expired
            ? [.. pods.Where(pod => !pod.AwaitsFinalizers()).SelectMany(OnSilentNode)]
            : [.. pods.Where(WasReady).Select(pod => new UpdateStatus(WithReadiness(pod, null, now)))];
        if (!changes && operations.Count == 0)
            return Plan.Nothing;

        // Either fails if the node's return reaches the log first.
        operations.Insert(0, changes ? new UpdateStatus(judged) : new Expect(node.Key, node.Metadata.Revision()));
        var evicted = string.Join(
            ", ",
            operations.OfType<Delete>().Select(each => each.Key.Name + (each.GraceSeconds == 0 ? " (stopped)" : ""))
        );
        return new Plan(
            operations,
            $"{node.Name}: {present?.Status.ToString() ?? "new"} -> {condition.Status} ({condition.Reason})"
                + (evicted.Length > 0 ? $", deletes {evicted}" : "")
        );

        IEnumerable<Operation> OnSilentNode(Pod pod)
        {
            var hasFence = Fencing.RunsAtMostOnce(pod) && Fencing.Covers(node, pod);
            var isOff = NodeFailurePolicy.IsConfirmedStopped(judged, pod);
            var hasStopped = isOff || (hasFence && isFenced);
            if (hasStopped && (pod.IsBeingDeleted() || (pod.IsTerminal() && Fencing.RunsAtMostOnce(pod))))
                return [new Delete(pod.Key, pod.Metadata.Uid, GraceSeconds: 0)];
            if (pod.IsTerminal() || (judged.Serves() && !hasStopped))
                return [];
            var verdict = (policy ?? NodeFailurePolicy.Default).EvictionOf(state, judged, pod);
            var start = NodeFailurePolicy.TolerationStart(judged);
            var toleration = verdict.At - start;
            var evicts =
                now - rebase.Apply(start) >= toleration
                && (hasStopped || !hasFence)
                && (lease.Witnessed >= MinWitnessed || lease.Witnessed >= toleration)
                && !(judged.Serves() && EvictionBrake.Reason(state, node, [], now) is not null); // its condition does not show the brake
            return Apply(pod, $"node {node.Name} is silent; {verdict.Explanation}", evicts, now);
        }
    }

    static Condition ReadyCondition(ClusterState state, Node node, LeaseObservation lease, DateTimeOffset now)
    {
        var stopsPods = !lease.Expired && HostReports.IsShuttingDown(node);
        var (reason, message) =
            stopsPods ? (HostConditions.ShuttingDown, "the machine is shutting down")
            : !lease.Expired ? ("AgentReady", "the node's agent renews its lease")
            : lease.IsAwaited && node.Serves()
                ? (
                    NodeConditions.AgentSilent,
                    $"{Silence}, but its machine is reachable: its pods serve on for the restart grace period"
                )
            : EvictionBrake.Reason(state, node, lease.Witnessed < SameCut ? lease.Overdue : [], now) is { } brake
                ? (NodeConditions.EvictionPaused, $"{Silence}; evictions are paused, because {brake}")
            : (Lost, Silence);
        if (reason is Lost or NodeConditions.EvictionPaused && MachineWasUp(node))
            message += NodeConditions.MachineWasUp;
        return new()
        {
            Type = NodeConditions.Ready,
            Status =
                lease.Expired ? ConditionStatus.Unknown
                : stopsPods ? ConditionStatus.False
                : ConditionStatus.True,
            Reason = reason,
            Message = message,
            LastTransitionTime = now,
            LastUpdateTime = reason == Lost && EvictionBrake.IsEngaged(node) ? now : null, // tolerations start over
        };
    }

    static bool MachineWasUp(Node node) =>
        node.Status.Conditions.Find(NodeConditions.Ready) is { } ready
        && (
            ready.Reason == NodeConditions.AgentSilent
            || ready.Message?.EndsWith(NodeConditions.MachineWasUp, StringComparison.Ordinal) == true
        );

    static IEnumerable<Operation> Apply(Pod pod, string message, bool evicts, DateTimeOffset now)
    {
        // A terminating pod too: it would be its Service's last resort for as long as the node is away.
        var isOutdated =
            pod.IsReady() || (WasReady(pod) && pod.Status.Conditions.Find(PodConditions.Ready)?.Message != message);
        var updated = isOutdated ? WithReadiness(pod, message, now) : pod;

        // A Recreate rollout waits for this mark, also on a replica that it has deleted itself.
        var isMarked = ReplicaOwner.IsReplica(pod) || !pod.IsBeingDeleted();
        if (evicts && isMarked && !NodeFailurePolicy.IsEvicted(pod))
            yield return Disruption.Mark(updated, NodeFailurePolicy.EvictionReason, "its node is lost", now);
        else if (isOutdated)
            yield return new UpdateStatus(updated);
        if (evicts && !pod.IsBeingDeleted())
            yield return new Delete(pod.Key, pod.Metadata.Uid);
    }

    /// <summary>Without its spec: all pods of a node are in one command.</summary>
    /// <param name="whyNot">Null for ready.</param>
    static Pod WithReadiness(Pod pod, string? whyNot, DateTimeOffset now)
    {
        var ready = new Condition
        {
            Type = PodConditions.Ready,
            Status = whyNot is null ? ConditionStatus.True : ConditionStatus.False,
            Reason = whyNot is null ? null : Lost,
            Message = whyNot,
            LastTransitionTime = now,
        };
        return new()
        {
            Metadata = new ObjectMeta
            {
                Name = pod.Name,
                Namespace = pod.Namespace,
                Uid = pod.Metadata.Uid,
                ResourceVersion = pod.Metadata.ResourceVersion,
            },
            Status = pod.Status with { Conditions = pod.Status.Conditions.With(ready) },
        };
    }
}
