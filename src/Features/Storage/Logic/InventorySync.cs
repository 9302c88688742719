using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;

namespace Orchestrator.Reconcile.Volumes.Inventory;

/// <summary>What a node is to store beside a volume.</summary>
/// <param name="IsWanted">If it is in the trash, it is taken out.</param>
public sealed record IdentityUpdate(KnownVolume Volume, VolumeIdentity Identity, bool IsWanted);

/// <summary>What the leader asks of nodes, so that their disks say what the state says.</summary>
/// <param name="Expired">Are purged from the trash.</param>
/// <param name="Cleanup">Deletes objects that stand for no data.</param>
public sealed record InventorySync(
    IReadOnlyList<IdentityUpdate> Updates,
    IReadOnlyList<KnownVolume> Expired,
    IReadOnlyList<Operation> Cleanup,
    DateTimeOffset? NextExpiry
)
{
    public static InventorySync Decide(ClusterState state, DateTimeOffset now, TimeRebase? rebase = null)
    {
        var all = KnownVolume.All(state).ToList();
        var newest = NewestByClaim(state, all);
        var volumes = all.Where(each =>
                RestoreEpoch.HasReported(state, each.Node) && NodeOf(state, each.Node)?.IsReady() == true
            )
            .ToList();
        var phantoms = volumes
            .Where(each => each.Identity?.Bound == false && each.StateIn(state) == VolumeState.Missing)
            .Select(each => each.Volume)
            .OfType<PersistentVolume>()
            .Where(volume => volume.Annotation(VolumeAnnotations.Recovery) is not null && !volume.IsBeingDeleted());
        var records = state
            .Records(RestoreEpoch.InventoryPrefix)
            .Where(each =>
                NodeInventory.In(each) is { Volumes: [] } && NodeOf(state, NodeInventory.NodeOf(each.Key)) is null
            );
        return new(
            [.. volumes.Select(each => UpdateOf(state, each, newest)).OfType<IdentityUpdate>()],
            volumes.FindAll(each => PurgeTime(state, each, rebase) <= now),
            [
                .. phantoms
                    .Concat<Resource>(records)
                    .SelectMany(each =>
                        (Operation[])[new Expect(each.Key, each.Metadata.Revision()), new Delete(each.Key)]
                    ),
            ],
            volumes.Select(each => PurgeTime(state, each, rebase)).Where(expiry => expiry > now).Min()
        );
    }

    // A monotonic clock must agree: the node's, or the leader's for a node of an earlier release.
    static DateTimeOffset? PurgeTime(ClusterState state, KnownVolume volume, TimeRebase? rebase) =>
        volume.Held switch
        {
            { Expired: true } => volume.Expiry(state),
            { Expired: null, TrashedAt: { } time } => volume.Expiry(state) + (rebase.Apply(time) - time),
            _ => null,
        };

    static Node? NodeOf(ClusterState state, string name) => state.Find<Node>(Node.KindName, "", name);

    /// <summary>For each claim name, the volume on a disk that it had last, even if the claim is deleted.</summary>
    static Dictionary<ResourceKey, KnownVolume> NewestByClaim(ClusterState state, List<KnownVolume> volumes)
    {
        Dictionary<ResourceKey, KnownVolume> newest = [];
        foreach (var known in volumes.OrderBy(each => each.Identity?.Generation))
        {
            if (
                known
                    is {
                        Held: not null,
                        Identity: { Ephemeral: false, Claim.Length: > 0 } identity,
                        Volume: null or { Status.Usage: VolumeUsage.Used }
                    }
                && known.Volume?.Annotation(VolumeAnnotations.Recovery) is null
                && !IsAheadOfItsDisk(known)
                && known.StateIn(state) is not (VolumeState.Copying or VolumeState.Foreign)
            )
                newest[identity.ClaimKey()] = known;
        }

        return newest;
    }

    // Its node was away for a rollback. After a restore, two volumes would name each other as the newer one.
    static bool IsAheadOfItsDisk(KnownVolume known) => known.Identity?.Generation > known.Held?.Identity?.Generation;

    // The data of a later namespace of the name does not outdate that of the earlier one.
    static bool MaySucceed(ClusterState state, VolumeIdentity old, VolumeIdentity next) =>
        old.Owner is null
        || old.Lineage == next.Lineage
        || old.Owner == (next.Owner ?? old.Owner)
        || (DataOwners.Owns(state, old.Namespace, old.Owner) && DataOwners.Owns(state, old.Namespace, next.Owner));

    static IdentityUpdate? UpdateOf(ClusterState state, KnownVolume known, Dictionary<ResourceKey, KnownVolume> newest)
    {
        var standing = known.StateIn(state);
        if (
            known is not { Held: { } held, Identity: { } identity }
            || standing is VolumeState.Copying or VolumeState.Foreign
        )
            return null;
        if (known.Volume is null)
            identity = identity with { Bound = false };
        else if (known.Volume.Annotation(VolumeAnnotations.Recovery) == VolumeAnnotations.AwaitsClaim)
            identity = identity with { Bound = true }; // for a second restore
        if (
            identity.Successor is null
            && KnownVolume.BoundTo(state, identity.ClaimKey()) is { Status.Usage: VolumeUsage.Used } current
            && current.DataGeneration() > identity.Generation
            && MaySucceed(state, identity, VolumeIdentity.Of(current))
            && !IsAheadOfItsDisk(KnownVolume.Of(state, current))
        )
            identity = identity with
            {
                Successor = VolumeOwnership.PlaceOf(current),
                Replaced = VolumeIdentity.Of(current).Lineage == identity.Lineage,
            };
        // Its node may have been away for the whole life of a later claim, whose data a cluster restore brings back.
        if (
            identity is { Successor: null, Bound: false }
            && newest.TryGetValue(identity.ClaimKey(), out var last)
            && last.Identity?.Generation > identity.Generation
            && MaySucceed(state, identity, last.Identity)
            && last.Identity.Lineage != identity.Lineage // of diverged copies, the operator may have kept the older
        )
            identity = identity with { Successor = last.Place };
        var isWanted = standing is VolumeState.Bound or VolumeState.Released;
        // An agent of an earlier release drops the owner, and would be sent it for ever.
        return
            identity with { Owner = held.Identity?.Owner } != held.Identity || (isWanted && held.TrashedAt is not null)
            ? new(known, identity, isWanted)
            : null;
    }
}
