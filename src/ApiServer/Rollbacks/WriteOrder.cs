using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;

namespace Orchestrator.ApiServer.Rollbacks;

/// <summary>Orders a rollback or an apply that needs several transactions, so that it is safe to stop after any of them. Pure.</summary>
static class WriteOrder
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
        InStages(
            from step in steps
            where step.Action != Rollback.Action.Left
            let key = (step.After ?? step.Before)!.Key // a step has at least one
            select (key, StageOf(key.Kind, step.After))
        );

    /// <returns>The same as indexes of a request's objects.</returns>
    public static int[][] Of(IEnumerable<WriteStep> steps) =>
        InStages(steps.Select(step => (step.Index, StageOf(step.Key?.Kind, step.Resource))));

    static T[][] InStages<T>(IEnumerable<(T Item, Stage Stage)> items) =>
        [
            .. items
                .GroupBy(each => each.Stage, each => each.Item)
                .OrderBy(stage => stage.Key)
                .SelectMany(stage => stage.Chunk(stage.Key == Stage.Access ? stage.Count() : 1)),
        ];

    /// <param name="after">Null for a deletion.</param>
    static Stage StageOf(string? kind, Resource? after) =>
        kind switch
        {
            Namespace.KindName
            or PodIdentity.AccountKind
            or RbacPolicy.Role
            or RbacPolicy.RoleBinding
            or RbacPolicy.ClusterRole
            or RbacPolicy.ClusterRoleBinding => Stage.Access,
            _ when after is null => Stage.Deletions,
            PersistentVolumeClaim.KindName => Stage.Claims,
            Crds.StorageName => Stage.Others,
            ResourceQuota.KindName => Stage.Quotas,
            // An operator may start pods for a custom resource.
            _ when after is Unstructured || WorkloadTraits.IsWorkload(after) => Stage.Workloads,
            _ => Stage.Others,
        };
}
