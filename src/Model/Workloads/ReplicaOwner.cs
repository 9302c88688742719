using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;

namespace Orchestrator.Model.Workloads;

/// <summary>A ReplicaSet or a ReplicationController, in the shape of the former.</summary>
public sealed record ReplicaOwner(Resource Resource, ReplicaSetSpec Spec, ReplicaSetStatus Status)
{
    public static ReplicaOwner Of(ReplicaSet set) => new(set, set.Spec, set.Status);

    public static ReplicaOwner Of(ReplicationController controller) =>
        new(
            controller,
            new ReplicaSetSpec
            {
                Replicas = controller.Spec.Replicas,
                MinReadySeconds = controller.Spec.MinReadySeconds,
                Selector = new LabelSelector { MatchLabels = controller.WithDefaultSelector().Spec.Selector },
                Template = controller.Spec.Template,
            },
            controller.Status
        );

    /// <summary>Null for any other kind.</summary>
    public static ReplicaOwner? From(Resource? resource) =>
        resource switch
        {
            ReplicaSet set => Of(set),
            ReplicationController controller => Of(controller),
            _ => null,
        };

    /// <summary>
    /// Whether a pod is controlled by one of the two kinds, so that any other pod of its owner will do.
    /// </summary>
    public static bool IsReplica(Pod pod) =>
        pod.Metadata.Controller()?.Kind is ReplicaSet.KindName or ReplicationController.KindName;

    public static ReplicaOwner? Controlling(ClusterState state, Pod pod) =>
        pod.Metadata.Controller() is { } owner
            ? From(state.Find(new ResourceKey(owner.Kind, pod.Namespace, owner.Name)))
            : null;

    public Resource WithStatus(ReplicaSetStatus status) =>
        Resource is ReplicaSet set
            ? set with
            {
                Status = status,
            }
            : (ReplicationController)Resource with
            {
                Status = status,
            };
}
