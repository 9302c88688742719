using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Dependencies;

namespace Orchestrator.ControlPlane.Scheduling;

/// <summary>The agents in a plan: a placed pod is ready at once unless something is known to keep it from starting.</summary>
public sealed partial class Foresight
{
    /// <summary>Endpoints list only pods with an address. From the documentation range of RFC 5737.</summary>
    const string PlaceholderAddress = "192.0.2.1";

    /// <summary>The required ConfigMap, Secret or key that a pod lacks; null when it has all.</summary>
    public string? MissingConfig(Pod pod)
    {
        var missing = ConfigUse.In(pod.Spec, pod.Namespace).FirstOrDefault(use => use.IsMissingIn(SourceOf(use)));
        if (missing is null)
            return null;
        var name = $"{missing.Source.Kind.ToLowerInvariant()}/{missing.Source.Name}";
        return SourceOf(missing) is null ? $"{name} does not exist" : $"{name} has no key {missing.Key}";

        Resource? SourceOf(ConfigUse use) =>
            (pod.Kept(use.Source) is { } copy ? State.Find(copy) : null) ?? State.Find(use.Source);
    }

    void Agents()
    {
        var lost = State.All<Node>(Node.KindName).Where(IsLost).Select(node => node.Name).ToHashSet();
        var reachable = State
            .All<Pod>(Pod.KindName)
            .Where(pod => pod.Spec.NodeName is { } node && !lost.Contains(node));
        foreach (var pod in reachable.ToList())
        {
            if (pod.IsBeingDeleted())
                Write([new Delete(pod.Key, pod.Metadata.Uid, GraceSeconds: 0)]);
            else if (pod.Status.Phase == PodPhase.Pending && MissingConfig(pod) is null && !IsFailingToStart(pod))
                Write([new UpdateStatus(pod with { Status = Running(pod) })]);
        }
    }

    // A pod that already fails in these ways is not expected to recover.
    static bool IsFailingToStart(Pod pod) =>
        pod
            .Status.InitContainerStatuses.Concat(pod.Status.ContainerStatuses)
            .Any(container =>
                container.State.Waiting?.Reason is "ErrImagePull" or "ImagePullBackOff" or "CrashLoopBackOff"
            );

    PodStatus Running(Pod pod) =>
        pod.Status with
        {
            Phase = PodPhase.Running,
            PodIp = pod.Status.PodIp ?? PlaceholderAddress,
            Conditions = pod.Status.Conditions.With(
                new Condition
                {
                    Type = PodConditions.Ready,
                    Status = ConditionStatus.True,
                    LastTransitionTime = _now,
                }
            ),
        };

    /// <summary>
    /// Lets the pods of a new Job succeed where more pods follow from that: its own remaining completions, or pods that
    /// depend on it. Other pods of Jobs keep their room, as nobody knows how long they take. False when none ends.
    /// </summary>
    bool FinishJobPods()
    {
        var before = State.Revision;
        foreach (var job in State.All<Job>(Job.KindName).Where(job => _before.Find(job.Key) is null).ToList())
        {
            var pods = State.In<Pod>(Pod.KindName, job.Namespace).ToList();
            var active = pods.FindAll(pod => pod.Metadata.Controller()?.Uid == job.Metadata.Uid && !pod.IsTerminal());
            var running = active.FindAll(pod => pod.Status.Phase == PodPhase.Running);
            var hasMore = running.Count == active.Count && job.Status.Succeeded + active.Count < job.Spec.Completions;
            if (hasMore || pods.Exists(pod => DependsOn(pod, job)))
                CarryOut(new([.. running.Select(pod => new UpdateStatus(pod with { Status = Succeeded(pod) }))]));
        }

        return State.Revision != before;
    }

    static PodStatus Succeeded(Pod pod) =>
        pod.Status with
        {
            Phase = PodPhase.Succeeded,
            Conditions = [.. pod.Status.Conditions.Where(condition => condition.Type != PodConditions.Ready)],
        };

    static bool DependsOn(Pod pod, Job job) =>
        DependencyReconciler.Waits(pod)
        && Dependencies.Read(pod.Metadata.Annotations, problem: static _ => { }).Contains((Job.KindName, job.Name)); // validated at admission
}
