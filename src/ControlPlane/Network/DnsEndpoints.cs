using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Services;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Network;

/// <summary>Keeps the nodes' DNS servers behind the <c>kube-dns</c> Service.</summary>
sealed class DnsEndpoints(ClusterStore store, RequestPipeline pipeline, TimeProvider clock)
    : ReconcileTask("dns-endpoints", store, pipeline, clock)
{
    protected override bool Concerns(Change change) =>
        change.Key.Name is DnsServiceReconciler.Name or DnsServiceReconciler.SystemNamespace
        || (change.Before as Node)?.Spec.PodCidr != (change.After as Node)?.Spec.PodCidr;

    protected override IEnumerable<Operation> Decide(ClusterState state, Ids ids) =>
        DnsServiceReconciler.Decide(state, ids);
}
