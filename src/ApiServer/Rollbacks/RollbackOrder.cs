using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;

namespace Orchestrator.ApiServer.Rollbacks;

/// <summary>Orders a rollback that needs several transactions, so that it is safe to stop after any of them. Pure.</summary>
static class RollbackOrder
{
    enum Stage
    {
        /// <summary>What was withdrawn can be told only while none of these has come back, so they are never split.</summary>
        Access,

        /// <summary>Before anything that would create an empty claim of the same name.</summary>
        Claims,

        /// <summary>Configuration and network policies are there before a pod starts.</summary>
        Others,
        Workloads,
        Deletions,

        /// <summary>A quota that has not counted yet would reject the rest.</summary>
        Quotas,
    }

    /// <returns>The groups of objects that are written together, in order.</returns>
    public static ResourceKey[][] Of(IEnumerable<Rollback.Step> steps) =>
        [
            .. steps
                .Where(step => step.Action != Rollback.Action.Left)
                .GroupBy(StageOf, step => (step.After ?? step.Before)!.Key) // a step has at least one
                .OrderBy(stage => stage.Key)
                .SelectMany(stage => stage.Chunk(stage.Key == Stage.Access ? stage.Count() : 1)),
        ];

    static Stage StageOf(Rollback.Step step) =>
        (step.After ?? step.Before)?.Key.Kind switch
        {
            Namespace.KindName
            or PodIdentity.AccountKind
            or RbacPolicy.Role
            or RbacPolicy.RoleBinding
            or RbacPolicy.ClusterRole
            or RbacPolicy.ClusterRoleBinding => Stage.Access,
            _ when step.After is null => Stage.Deletions,
            PersistentVolumeClaim.KindName => Stage.Claims,
            ResourceQuota.KindName => Stage.Quotas,
            // An operator may start pods for a custom resource.
            _ when step.After is Unstructured || WorkloadTraits.IsWorkload(step.After) => Stage.Workloads,
            _ => Stage.Others,
        };
}
