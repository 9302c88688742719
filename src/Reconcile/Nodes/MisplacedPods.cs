using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>
/// Replaces pods that were bound before their image was pushed, if it then turns out to be for another architecture.
/// </summary>
static class MisplacedPods
{
    public static bool Concerns(Change change) =>
        change.After switch
        {
            Pod pod => pod.Status.AllContainers().Any(IsFailing),
            Node node => node.Architecture() != (change.Before as Node)?.Architecture(),
            _ => ImagePlatforms.DependsOn(change.Key),
        };

    public static Plan Reconcile(ClusterState state)
    {
        if (ImagePlatforms.Of(state) is not { } platforms)
            return Plan.Nothing;
        var misplaced = (
            from node in state.All<Node>(Node.KindName)
            from pod in state.PodsOn(node.Name)
            where
                !pod.IsTerminal()
                && !pod.IsBeingDeleted()
                && CannotStart(platforms, pod, node)
                && IsRescheduled(state, pod)
            select pod
        ).ToList();
        return new(
            [.. misplaced.Select(pod => new Delete(pod.Key, pod.Metadata.Uid))],
            string.Join("; ", misplaced.Select(pod => $"{pod.Key} has an image that {pod.Spec.NodeName} can't run"))
        );
    }

    // A container that has pulled a suitable image keeps it, wherever the tag has moved since.
    static bool CannotStart(ImagePlatforms platforms, Pod pod, Node node) =>
        pod
            .Status.InitContainerStatuses.Concat(pod.Status.ContainerStatuses)
            .Any(status =>
                IsFailing(status)
                && pod.Spec.AllContainers().FirstOrDefault(each => each.Name == status.Name)?.Image is { } image
                && platforms.Find(image)?.RunsOn(node) == false
                && (
                    status.ImageId is [_, ..] pulled
                        ? platforms.Find($"{image.Split('@')[0]}@{pulled.Split('@')[^1]}")?.RunsOn(node) == false
                        : status.LastState.Terminated is null
                )
            );

    static bool IsFailing(ContainerStatus status) =>
        status.State.Waiting is { Reason: not ("ContainerCreating" or "PodInitializing") };

    static bool IsRescheduled(ClusterState state, Pod pod) =>
        pod.Metadata.Controller() is { } owner
        && WorkloadTraits.TemplateOf(state.OwnerOf(pod, owner)) is { Spec: { NodeName: null } spec }
        && SchedulerNames.IsBuiltIn(spec.SchedulerName);
}
