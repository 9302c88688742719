using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Routes;

/// <summary>Tells the plans that must wait until every ingress knows the pods that remain.</summary>
public static class RoutedPods
{
    static readonly string[] RouteKinds = [Ingress.KindName, HttpRoute.KindName, GrpcRoutes.StorageName];

    /// <summary>Whether a workload's plan takes ready pods away, in a namespace that has routes.</summary>
    public static bool AreRetiredBy(ClusterState state, Work work, Plan plan) =>
        work.Controller is Controller.Deployments or Controller.StatefulSets or Controller.DaemonSets
        && plan.Operations.Any(operation => Retires(state, operation))
        && RouteKinds.Any(kind => state.In<Resource>(kind, work.Namespace).Any());

    // A set that shrinks loses its ready pods last. Scaling the only one in needs no new pods to be known.
    static bool Retires(ClusterState state, Operation operation) =>
        operation switch
        {
            Delete delete => state.Find(delete.Key) is Pod pod && pod.IsReady(),
            Update { Resource: ReplicaSet next } => state.Find(next.Key) is ReplicaSet set
                && next.Spec.Replicas < set.Spec.Replicas
                && next.Spec.Replicas < set.Status.ReadyReplicas
                && set.Metadata.Controller()?.Uid is { } owner
                && state.OwnedBy(owner).OfType<ReplicaSet>().Count(each => each.Status.ReadyReplicas > 0) > 1,
            _ => false,
        };
}
