using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.Reconcile.Events;

/// <summary>What the scheduler, the node controller and the agent did to a pod.</summary>
static class PodEvents
{
    const string Scheduler = "default-scheduler";

    /// <summary>An agent's message of a failed set-up is about a volume if it has one of these.</summary>
    static readonly string[] VolumeWords = ["volume", "configmap", "secret"];

    public static IEnumerable<Occurrence> Of(Pod? before, Pod pod, string author, ClusterState state) =>
        before is null
            ? []
            : OfControlPlane(before, pod, author)
                .Concat(
                    OfAgent(before, pod)
                        .Concat(ContainerEvents.Of(before, pod, state))
                        .Select(each => each with { Host = pod.Spec.NodeName })
                );

    static IEnumerable<Occurrence> OfControlPlane(Pod before, Pod pod, string author)
    {
        var isDeleted = pod.IsBeingDeleted() && !before.IsBeingDeleted();
        if (author == ChangeEvents.SchedulerAuthor)
        {
            var scheduled = pod.Status.Conditions.Find(PodConditions.PodScheduled);
            if (isDeleted)
                yield return Occurrence.Normal(
                    pod,
                    Scheduler,
                    "Preempted",
                    $"Preempted by a pod of higher priority on node {pod.Spec.NodeName}"
                );
            else if (before.Spec.NodeName is null && pod.Spec.NodeName is { } node)
                yield return Occurrence.Normal(
                    pod,
                    Scheduler,
                    "Scheduled",
                    $"Successfully assigned {pod.Namespace}/{pod.Name} to {node}"
                );
            else if (scheduled is { Status: ConditionStatus.False, Message: { } why })
                yield return Occurrence.Warning(pod, Scheduler, "FailedScheduling", why);
        }

        var isLost = author == ChangeEvents.NodeMonitorAuthor;
        if (isLost && before.IsReady() && !pod.IsReady())
            yield return Occurrence.Warning(
                pod,
                NodeEvents.NodeController,
                "NodeNotReady",
                $"Node {pod.Spec.NodeName} is not ready"
            );
        if ((isLost && isDeleted) || (author == nameof(Controller.Taints) && Eviction.IsAsked(pod)))
            yield return Occurrence.Normal(
                pod,
                "taint-eviction-controller",
                "TaintManagerEviction",
                $"Evicting the pod: node {pod.Spec.NodeName} {(isLost ? "is unreachable" : "has a taint that it does not tolerate")}"
            );
    }

    static IEnumerable<Occurrence> OfAgent(Pod before, Pod pod)
    {
        if (pod.Status.Reason is ("Evicted" or "DeadlineExceeded") and var reason && before.Status.Reason != reason)
            yield return Occurrence.Warning(pod, NodeEvents.Kubelet, reason, pod.Status.Message ?? reason);

        // A new claim is bound a moment after its first pod is scheduled, which is no failure.
        if (
            SetUpFailure(pod) is { } failure
            && failure != SetUpFailure(before)
            && !failure.EndsWith("is not bound yet", StringComparison.Ordinal)
            && !failure.EndsWith("is not attached yet", StringComparison.Ordinal)
        )
        {
            var isVolume = VolumeWords.Any(word => failure.Contains(word, StringComparison.Ordinal));
            yield return Occurrence.Warning(
                pod,
                NodeEvents.Kubelet,
                isVolume ? "FailedMount" : "FailedCreatePodSandBox",
                failure
            );
        }
    }

    static string? SetUpFailure(Pod pod) =>
        pod
            .Status.InitContainerStatuses.Concat(pod.Status.ContainerStatuses)
            .Select(each =>
                each.State.Waiting is { Reason: "ContainerCreating" or "PodInitializing" } waiting
                    ? waiting.Message
                    : null
            )
            .Where(message => !PodEvent.Pulling.Reports(message))
            .FirstOrDefault(message => message is not null);
}
