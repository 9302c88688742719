using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>Wakes the reconcilers that ask <see cref="NodeFailurePolicy"/>, when its answer may have changed.</summary>
static class SilentNodeWork
{
    public static IEnumerable<Work> Concerned(Change change, ClusterState state) =>
        NodesConcerned(change, state) is [_, ..] nodes ? Of(state, [.. nodes.SelectMany(state.PodsOn)]).Distinct() : [];

    static string[] NodesConcerned(Change change, ClusterState state) =>
        change switch
        {
            { Before: Node before, After: Node after } when HasSamePlacement(before, after) => ReasonOf(before)
            == ReasonOf(after)
                ? []
                : [after.Name],
            { Key.Kind: Node.KindName or PersistentVolumeClaim.KindName or PersistentVolume.KindName } => Silent(state),
            { Before: Deployment before, After: Deployment after }
                when before.Spec.Strategy.Type != after.Spec.Strategy.Type => Silent(state),
            _ => [],
        };

    static IEnumerable<Work> Of(ClusterState state, List<Pod> pods)
    {
        foreach (var pod in pods)
        {
            if (ReplicaOwner.Controlling(state, pod)?.Resource is not { } set)
                continue;
            yield return new(
                set is ReplicaSet ? Controller.ReplicaSets : Controller.ReplicationControllers,
                set.Namespace,
                set.Name
            );
            if (set.Metadata.Controller() is { Kind: Deployment.KindName } deployment)
                yield return new(Controller.Deployments, set.Namespace, deployment.Name);
        }

        foreach (var pod in pods)
        {
            foreach (var service in state.In<Service>(Service.KindName, pod.Namespace).Where(each => each.Chooses(pod)))
                yield return new(Controller.Endpoints, service.Namespace, service.Name);
        }
    }

    static bool HasSamePlacement(Node before, Node after) =>
        ReferenceEquals(before.Spec, after.Spec)
        && before.Metadata.Labels.Count == after.Metadata.Labels.Count
        && before.Metadata.Labels.All(label => after.Metadata.Labels.GetValueOrDefault(label.Key) == label.Value);

    static string? ReasonOf(Node node) => node.Status.Conditions.Find(NodeConditions.Ready)?.Reason;

    static string[] Silent(ClusterState state) =>
        [.. state.All<Node>(Node.KindName).Where(NodeHealth.IsSilent).Select(node => node.Name)];
}
