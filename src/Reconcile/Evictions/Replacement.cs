using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Evictions;

/// <summary>Whether a ReplicaSet's pod that is asked to leave is replaced before it goes, or afterwards as a StatefulSet's is.</summary>
static class Replacement
{
    /// <summary>False where the two can't be side by side: a Deployment that recreates its pods forbids it, and a volume that is on the pod's node has no other place for them.</summary>
    public static bool ComesFirst(ClusterState state, ReplicaOwner set, Pod pod) => !IsRecreated(state, set.Resource)
        && !pod.Claims().Any(key => state.Find(key) is PersistentVolumeClaim claim
            && (claim.NodeName() is not null || (claim.IsBound() && !claim.IsShared())));

    /// <summary>Whether the scheduler has looked for a place for a new pod of the set, and sees none coming.</summary>
    public static bool FindsNoNode(ClusterState state, Resource set) => state.ControlledBy<Pod>(Pod.KindName, set)
        .Any(pod => pod.Status.NominatedNodeName is null && pod.Status.Conditions.Find(PodConditions.PodScheduled) is { Status: ConditionStatus.False, Reason: "Unschedulable" });

    public static bool IsRecreated(ClusterState state, Resource set) => set.Metadata.Controller() is { Kind: Deployment.KindName } owner
        && state.Find<Deployment>(Deployment.KindName, set.Namespace, owner.Name)?.Spec.Strategy.Type == DeploymentStrategyType.Recreate;
}
