using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Scheduler;
using static Orchestrator.Contracts.PodOutcome.Types;

namespace Orchestrator.ControlPlane.Scheduling;

/// <summary>
/// The pods that a plan stops, starts and leaves waiting. Pods are matched by uid, because a StatefulSet reuses their names.
/// </summary>
static class PodOutcomes
{
    public static IEnumerable<PodOutcome> Of(ClusterState before, Foresight foresight)
    {
        var after = foresight.State;
        foreach (var pod in before.All<Pod>(Pod.KindName).Where(pod => !pod.IsTerminal() && !pod.IsBeingDeleted()))
        {
            if (Same(after, pod) is { } later && !later.IsBeingDeleted())
                continue;
            var outcome = foresight.Preempted.Contains(pod.Metadata.Uid) ? Outcome.Preempted : Outcome.Removed;
            yield return Message(pod, outcome, isNew: false);
        }

        foreach (var pod in after.All<Pod>(Pod.KindName))
        {
            var earlier = Same(before, pod);
            if (pod.Spec.NodeName != earlier?.Spec.NodeName && pod.Spec.NodeName is not null && !pod.IsBeingDeleted())
                yield return Message(pod, Outcome.Placed, isNew: earlier is null);
            if (!pod.IsTerminal() && WaitReason(foresight, pod) is { } reason)
                yield return Message(pod, Outcome.Waiting, isNew: earlier is null, reason);
        }
    }

    static string? WaitReason(Foresight foresight, Pod pod)
    {
        if (pod.Spec.NodeName is not { } name)
            return foresight.Waiting.GetValueOrDefault(pod.Key) ?? UnplacedReason(pod);
        if (foresight.State.Find<Node>(Node.KindName, "", name) is { } node && Foresight.IsLost(node))
        {
            var owner = pod.Metadata.Controller()?.Kind;
            var isStranded = pod.IsBeingDeleted() ? owner == StatefulSet.KindName : owner != DaemonSet.KindName;
            if (Reconcile.Nodes.NodeFailurePolicy.NeedsSubstitute(foresight.State, pod))
                return null; // its substitute is in the plan
            return isStranded ? $"its node {name} is lost, and it is not replaced elsewhere" : null;
        }

        if (Eviction.IsAsked(pod))
            return $"it stays on {name} until a replacement is ready or its disruption budget allows the eviction";
        return pod.Status.Phase == PodPhase.Pending ? foresight.MissingConfig(pod) : null;
    }

    static string UnplacedReason(Pod pod) =>
        (Placement.HasOtherScheduler(pod) ? $"it is left to scheduler {pod.Spec.SchedulerName}" : null)
        ?? pod.Status.Conditions.Find(PodConditions.PodScheduled)?.Message
        ?? $"it has scheduling gates: {string.Join(", ", pod.Spec.SchedulingGates.Select(gate => gate.Name))}";

    static Pod? Same(ClusterState state, Pod pod) =>
        state.Find(pod.Key) is Pod found && found.Metadata.Uid == pod.Metadata.Uid ? found : null;

    static PodOutcome Message(Pod pod, Outcome outcome, bool isNew, string reason = "") =>
        new()
        {
            Outcome = outcome,
            Namespace = pod.Namespace,
            Pod =
                isNew && pod.Metadata.Controller() is { Kind: not StatefulSet.KindName } owner
                    ? $"{owner.Name}-*"
                    : pod.Name,
            Node = pod.Spec.NodeName ?? "",
            Reason = reason,
        };
}
