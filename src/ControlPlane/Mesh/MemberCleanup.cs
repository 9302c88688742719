using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Mesh;

/// <summary>Frees the pod CIDR of an ingress that was removed, by whichever release or restore.</summary>
sealed class MemberCleanup(ClusterStore store, RequestPipeline pipeline, TimeProvider clock)
    : ReconcileTask("network-members", store, pipeline, clock)
{
    protected override bool Concerns(Change change) =>
        MemberRecord.Is(change.Key)
        || change.Key == NetworkMember.RecordKey
        || (change.Before as Node)?.Spec.PodCidr != (change.After as Node)?.Spec.PodCidr;

    protected override IEnumerable<Operation> Decide(ClusterState state, Ids ids) =>
        MemberCidrs.Prune(state) is { } write ? [write] : [];
}
