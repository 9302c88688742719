using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile;

/// <summary>While our load balancer is turned off, nodes stop announcing addresses. Services keep them, for MetalLB to take over.</summary>
static class LoadBalancerHandover
{
    public static Plan Reconcile(ClusterState state, DateTimeOffset now) =>
        PlanBatch.Combine(
            from service in state.All<Service>(Service.KindName)
            where service.Status.AnnouncedBy is not null
            select new Plan(
                [new UpdateStatus(service with { Status = service.Status with { AnnouncedBy = null } })],
                $"{service.Key} is no longer announced"
            ),
            now
        );
}
