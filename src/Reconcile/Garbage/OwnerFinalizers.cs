using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Garbage;

/// <summary>
/// Removes a deleted owner's orphan finalizer once nothing refers to it, and its foreground finalizer once no dependent
/// blocks it.
/// </summary>
public sealed record OwnerFinalizers(ResourceKey Owner) : GarbageTask
{
    public override string Subject => $"finalizers of {Owner}";

    public override Plan Reconcile(ClusterState state, DateTimeOffset now, TimeSpan nodeLease)
    {
        if (state.Find(Owner) is not { } owner || !AreDue(owner))
            return Plan.Nothing;
        var uid = owner.Metadata.Uid ?? "";
        if (WaitsForDependents(owner))
            return state.OwnedBy(uid).Any(each => Blocks(state, each, owner))
                ? Plan.Nothing
                : Release(owner, Deletion.ForegroundFinalizer);

        var orphaning = PlanBatch.Combine(state.OwnedBy(uid).Select(each => Orphan(each, uid)), now);
        return orphaning.IsEmpty ? Release(owner, Deletion.OrphanFinalizer) : orphaning with { NextCheck = now };
    }

    internal static bool AreDue(Resource owner) =>
        IsHeldBy(owner, Deletion.OrphanFinalizer) || WaitsForDependents(owner);

    // With both finalizers the dependents are orphaned, which destroys nothing.
    internal static bool WaitsForDependents(Resource owner) =>
        IsHeldBy(owner, Deletion.ForegroundFinalizer) && !IsHeldBy(owner, Deletion.OrphanFinalizer);

    static bool IsHeldBy(Resource owner, string finalizer) =>
        owner.Metadata.DeletionTimestamp is not null && owner.Metadata.Finalizers.Contains(finalizer);

    static bool Blocks(ClusterState state, Resource dependent, Resource owner) =>
        dependent.Key != owner.Key
        && dependent.Metadata.OwnerReferences.Any(each =>
            each.BlockOwnerDeletion == true && ReferenceEquals(state.OwnerOf(dependent, each), owner)
        );

    static Plan Orphan(Resource dependent, string uid) =>
        new(
            [new Update(dependent.WithOwners(dependent.Metadata.OwnerReferences.Where(each => each.Uid != uid)))],
            $"{dependent.Key} is orphaned"
        );

    static Plan Release(Resource owner, string finalizer) =>
        new(
            [new Update(owner.WithFinalizers(owner.Metadata.Finalizers.Where(each => each != finalizer)))],
            $"removes finalizer {finalizer}"
        );
}
