using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile;

/// <summary>What all reconcilers leave undone while finalizers hold a deleted object.</summary>
static class Terminating
{
    /// <summary>
    /// A deleted owner creates nothing, or foreground deletion would never end. A Service keeps its endpoints current
    /// and a Job still ends; other owners only report their status.
    /// </summary>
    public static Plan ForDeleted(this Plan plan, Resource owner) =>
        plan.Without(each => owner is Service or Job or CronJob ? each is Create : each is not UpdateStatus);

    /// <summary>Deleting an object again while it waits for its finalizers would only fill the log.</summary>
    public static Plan WithoutRepeatedDeletes(this Plan plan, ClusterState state) =>
        plan.Without(each => each is Delete delete && state.Find(delete.Key)?.AwaitsFinalizers() == true);

    static Plan Without(this Plan plan, Func<Operation, bool> isDropped)
    {
        if (!plan.Operations.Any(isDropped))
            return plan;
        var left = plan.Operations.Where(each => !isDropped(each)).ToList();
        return new(left.TrueForAll(each => each is Expect) ? [] : left, NextCheck: plan.NextCheck); // its reason no longer fits
    }
}
