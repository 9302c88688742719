using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Values;

namespace Orchestrator.Model.Workloads;

/// <summary>What has a number of pods that can be set: the scale subresource.</summary>
public sealed record Scale(Resource Owner, int Replicas, LabelSelector Selector, PodTemplate Template)
{
    /// <summary>Of a custom resource: where its replicas are below the spec.</summary>
    internal IReadOnlyList<string> ReplicasPath { get; init; } = [];

    /// <summary>Also for a custom resource. Its selector is empty until its controller reports one.</summary>
    public static Scale? Of(State.ClusterState state, ResourceKey key) =>
        state.Find(key) is var owner && owner is Unstructured custom ? CustomScale.Of(state, custom) : Of(owner);

    /// <summary>Null for any other kind.</summary>
    public static Scale? Of(Resource? owner) => owner switch
    {
        Deployment deployment => new(deployment, deployment.Spec.Replicas ?? 1, deployment.Spec.Selector, deployment.Spec.Template),
        ReplicaSet set => new(set, set.Spec.Replicas ?? 1, set.Spec.Selector, set.Spec.Template),
        StatefulSet set => new(set, set.Spec.Replicas ?? 1, set.Spec.Selector, set.Spec.Template),
        ReplicationController controller when ReplicaOwner.Of(controller).Spec is var spec =>
            new(controller, spec.Replicas ?? 1, spec.Selector, spec.Template),
        _ => null,
    };

    /// <summary>The owner with another number.</summary>
    public Resource To(int replicas) => Owner switch
    {
        Deployment deployment => deployment with { Spec = deployment.Spec with { Replicas = replicas } },
        ReplicaSet set => set with { Spec = set.Spec with { Replicas = replicas } },
        StatefulSet set => set with { Spec = set.Spec with { Replicas = replicas } },
        ReplicationController each => each with { Spec = each.Spec with { Replicas = replicas } },
        Unstructured custom => CustomScale.WithReplicas(custom, ReplicasPath, replicas),
        _ => throw new System.Diagnostics.UnreachableException(),
    };
}
