using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Garbage;

/// <summary>
/// The dependents of an owner that is gone or is deleted in the foreground. Those with another owner lose the reference,
/// and the rest are deleted.
/// </summary>
public sealed record Dependents(string OwnerUid) : GarbageTask
{
    public override string Subject => $"dependents of {OwnerUid}";

    public override Plan Reconcile(ClusterState state, DateTimeOffset now, TimeSpan nodeLease)
    {
        var owners = new OwnerSearch(state);
        var dependents = state.OwnedBy(OwnerUid).Where(each => each.Metadata.DeletionTimestamp is null);
        return PlanBatch.Combine(dependents.Select(each => Collect(state, each, owners)), now);
    }

    static Plan Collect(ClusterState state, Resource dependent, OwnerSearch owners)
    {
        var references = dependent.Metadata.OwnerReferences;
        var staying = references
            .Where(each => owners.Find(dependent, each) is { } owner && !OwnerFinalizers.WaitsForDependents(owner))
            .ToList();
        if (staying.Count == references.Count)
            return Plan.Nothing;
        if (staying.Count > 0)
            return new(
                [new Update(dependent.WithOwners(staying))],
                $"{dependent.Key}: drops references to deleted owners"
            );

        var delete = Delete.Asked(dependent.Key) with { Uid = dependent.Metadata.Uid };
        var waiting = references.FirstOrDefault(each => owners.Find(dependent, each) is not null);
        var because = waiting is null
            ? $"{dependent.Key}: its owner {references[0].Name} is gone"
            : $"{dependent.Key}: its owner {waiting.Name} is being deleted";
        if (dependent.Key.Kind == Crds.StorageName)
            return new([new Update(Crds.WithCleanupFinalizer(dependent)), delete], because);
        if (waiting is not null && dependent.Metadata.Uid is { } uid && state.OwnedBy(uid).Any())
            return new([new Update(InForeground(dependent, state.OwnedBy(uid))), delete], because);

        // The precondition spares an object that got a new owner meanwhile. Pods change too often for it.
        return new(
            dependent is Pod ? [delete] : [new Expect(dependent.Key, dependent.Metadata.Revision()), delete],
            because
        );
    }

    static Resource InForeground(Resource owner, IEnumerable<Resource> dependents)
    {
        // A dependent that is already waiting may be waiting for this object, in a cycle that would never end.
        if (dependents.Any(OwnerFinalizers.WaitsForDependents))
            owner = owner.WithOwners(
                owner.Metadata.OwnerReferences.Select(each => each with { BlockOwnerDeletion = false })
            );
        return owner.WithFinalizers(
            owner
                .Metadata.Finalizers.Where(each => each != Deletion.OrphanFinalizer)
                .Union([Deletion.ForegroundFinalizer])
        );
    }

    /// <summary>
    /// Finds owners, as a last resort by uid. Release 8d8d701 went by uid alone, so it may have stored
    /// references with a wrong group, kind, name or namespace, and an upgrade must not delete their objects.
    /// </summary>
    sealed class OwnerSearch(ClusterState state)
    {
        /// <summary>Searches before it pays to index a kind: one object may have thousands of references.</summary>
        const int MaxScans = 64;

        readonly Dictionary<(string Kind, string Uid), Resource?> _searched = [];
        readonly Dictionary<string, ILookup<string?, Resource>> _byUid = [];

        public Resource? Find(Resource dependent, OwnerReference reference) =>
            state.OwnerOf(dependent, reference)
            ?? Search(Kinds.StorageName(reference.ApiVersion, reference.Kind), reference.Uid)
            ?? (Kinds.Find(reference.Kind) is { } kind ? [kind] : Kinds.All)
                .Select(each => Search(each.Name, reference.Uid))
                .FirstOrDefault(owner => owner is not null);

        Resource? Search(string kind, string uid) =>
            _searched.TryGetValue((kind, uid), out var found)
                ? found
                : _searched[(kind, uid)] = Candidates(kind, uid).FirstOrDefault(each => each.Metadata.Uid == uid);

        IEnumerable<Resource> Candidates(string kind, string uid)
        {
            if (_searched.Count < MaxScans)
                return state.All<Resource>(kind);
            if (!_byUid.TryGetValue(kind, out var index))
                _byUid[kind] = index = state.All<Resource>(kind).ToLookup(each => each.Metadata.Uid);
            return index[uid];
        }
    }
}
