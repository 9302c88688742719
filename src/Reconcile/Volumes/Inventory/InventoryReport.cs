using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Volumes.Moves;

namespace Orchestrator.Reconcile.Volumes.Inventory;

/// <summary>
/// The writes that follow from a node's inventory. They share a command with the opening of its session, so nothing is
/// mounted or deleted there on the word of a restored state that has not seen the node's data.
/// </summary>
public sealed class InventoryReport
{
    /// <summary>After so long, the writes to a stand-in weigh as much as those that its backup lacks.</summary>
    public static readonly TimeSpan StandInGrace = TimeSpan.FromHours(1);

    readonly ClusterState _before;
    readonly string _node;
    readonly DateTimeOffset _now;
    readonly Ids _ids;
    readonly List<Operation> _operations = [];
    readonly HashSet<ResourceKey> _written = [];

    /// <summary>With the operations so far.</summary>
    ClusterState _state;

    InventoryReport(ClusterState state, string node, DateTimeOffset now, Ids ids) =>
        (_before, _state, _node, _now, _ids) = (state, state, node, now, ids);

    /// <summary>Only then may a node's word move a claim. Otherwise any node could draw any pod to itself.</summary>
    bool IsFirstSinceRestore => !RestoreEpoch.HasReported(_before, _node);

    /// <param name="inventory">Null from an agent that keeps none.</param>
    public static IReadOnlyList<Operation> Decide(
        ClusterState state,
        string node,
        NodeInventory? inventory,
        DateTimeOffset now,
        Ids ids
    )
    {
        var key = RestoreEpoch.InventoryKey(node);
        var stored = state.Find(key) as Record;
        if (inventory is null)
            return stored is null ? [] : [new Delete(key)];
        InventoryReport report = new(state, node, now, ids);
        foreach (var held in inventory.Volumes.OrderByDescending(each => each.Identity?.Generation))
        {
            if (held.Identity is { Ephemeral: false, Claim.Length: > 0 } identity && identity.IsOf(state))
                report.Take(held, identity);
        }

        Record record = new()
        {
            Metadata = new() { Name = key.Name },
            Data = inventory.ToJson(),
        };
        if (stored is null)
            return [.. report._operations, new Create(record)];
        if (report.IsFirstSinceRestore) // an update with the same data would keep the old revision
            return
            [
                .. report._operations,
                new Expect(key, stored.Metadata.Revision()),
                new Delete(key),
                new Create(record),
            ];
        return stored.Data == record.Data
            ? report._operations
            : [.. report._operations, new Update(stored with { Data = record.Data })];
    }

    void Take(HeldVolume held, VolumeIdentity identity)
    {
        var volume = VolumeSwitch.Find(_state, held.Name);
        if (volume is not null && IsUnusedTwin(volume))
            volume = null;
        if (volume is not null && (volume.NodeName() != _node || !volume.IsBuiltIn()))
            return;
        if (IsFirstSinceRestore && !identity.Bound)
            RetireOlderSurvivors(identity);
        var reported = NodeInventory.Of(_before, _node)?.Find(held.Name)?.Identity;
        var known =
            volume is null ? reported?.Generation
            : VolumeSwitch.IsIncoming(volume) ? null
            : volume.DataGeneration();
        var current = KnownVolume.BoundTo(_state, identity.ClaimKey());
        // A restore of an older backup gives a deleted claim its volume back at the same generation.
        var wasRevived =
            IsFirstSinceRestore && identity.Bound && reported?.Bound == false && current?.Name != held.Name;
        var isNews = known is null || identity.Generation > known || (wasRevived && identity.Generation == known);
        var isStoodInFor = IsFirstSinceRestore && current?.Annotation(VolumeAnnotations.StandIn) == held.Name;
        if (volume is not null && (current == volume || !(isNews || isStoodInFor) || !IsFirstSinceRestore))
            CatchUp(volume, identity, isNews);
        // Later reports may be older than a deletion. They count only against the volume that a claim has.
        else if (
            IsFirstSinceRestore ? isNews || isStoodInFor : isNews && identity.Generation > current?.DataGeneration()
        )
            Recover(new(held.Name, _node, identity, volume, held), identity, current, isStoodInFor);
    }

    // A node that was away for its volume's replacement also missed the claim's deletion, and still reports it as bound.
    void RetireOlderSurvivors(VolumeIdentity released)
    {
        foreach (var volume in _state.All<PersistentVolume>(PersistentVolume.KindName).ToList())
        {
            if (
                volume.Annotation(VolumeAnnotations.Recovery) == VolumeAnnotations.AwaitsClaim
                && IsOlderCopy(VolumeIdentity.Of(volume), released)
            )
                Write(new Update(volume.WithAnnotation(VolumeAnnotations.Recovery, VolumeAnnotations.Outdated)));
        }
    }

    /// <summary>The same, if the newer copy's node reports first.</summary>
    bool HasReleasedSuccessor(VolumeIdentity identity) =>
        NodeInventory
            .All(_state)
            .Where(each => RestoreEpoch.HasReported(_state, each.Node))
            .SelectMany(each => each.Inventory.Volumes)
            .Any(held => held.Identity is { Bound: false, Ephemeral: false } other && IsOlderCopy(identity, other));

    static bool IsOlderCopy(VolumeIdentity copy, VolumeIdentity other) =>
        copy.Lineage == other.Lineage && copy.ClaimKey() == other.ClaimKey() && copy.Generation < other.Generation;

    // A claim that was pending in one backup gets a volume of the same name after each restore, perhaps on another node.
    bool IsUnusedTwin(PersistentVolume volume) =>
        IsFirstSinceRestore
        && volume.IsBuiltIn()
        && volume.NodeName() != _node
        && volume.Status.Usage == VolumeUsage.Unused
        && KnownVolume.Of(_state, volume).Held is null;

    // Whatever the state meant to delete, it did not know of the volume's later use.
    void CatchUp(PersistentVolume volume, VolumeIdentity identity, bool isNews)
    {
        if (isNews)
            Write(
                new Update(
                    AwaitingIfDoomed(volume, identity)
                        .WithGeneration(identity.Generation)
                        .WithAnnotation(VolumeAnnotations.Lineage, identity.Lineage)
                        .Retained()
                )
            );
        else if (
            IsFirstSinceRestore
            && identity is { Retain: true, Replaced: false }
            && VolumeChoice.IsReclaimed(volume)
            && !VolumeSwitch.IsCopy(volume.Spec.ClaimRef?.Name ?? "")
        )
            Write(new Update(volume.Retained()));
    }

    // The restored state may be deleting the claim, which the lost cluster went on to bring back.
    PersistentVolume AwaitingIfDoomed(PersistentVolume volume, VolumeIdentity identity) =>
        IsFirstSinceRestore && identity.Bound && IsDoomed(identity.ClaimKey())
            ? volume.WithAnnotation(VolumeAnnotations.Recovery, VolumeAnnotations.AwaitsClaim)
            : volume;

    bool IsDoomed(ResourceKey claim) =>
        _state.Find(claim)?.Metadata.DeletionTimestamp is not null
        || _state.Find<Namespace>(Namespace.KindName, "", claim.Namespace)?.IsBeingDeleted() == true;

    void Recover(KnownVolume found, VolumeIdentity identity, PersistentVolume? current, bool isStoodInFor)
    {
        var claim = _state.Find(identity.ClaimKey()) as PersistentVolumeClaim;
        if (identity.Bound && claim?.IsBound() != true && HasReleasedSuccessor(identity))
            identity = identity with { Bound = false };
        var wins =
            IsFirstSinceRestore
            && claim is not null
            && !IsDoomed(claim.Key)
            && IsOwnData(identity, claim, current)
            && Wins(identity, claim, current, isStoodInFor);
        if (!wins && found is { Volume: null, Held.TrashedAt: not null })
            return;
        var volume = VolumeOwnership
            .Describe(found, _ids.Uid())
            .Retained()
            .For(
                new()
                {
                    Namespace = identity.Namespace,
                    Name = identity.Claim,
                    Uid = found.Name,
                }
            )
            .WithAnnotation(VolumeAnnotations.Recovery, wins ? null : Standing(identity, claim));
        // One step ahead of its stand-in, and still behind a volume that the lost cluster went on with.
        if (wins && current?.DataGeneration() >= identity.Generation && identity.Successor is null)
            volume = volume.WithGeneration(current.DataGeneration() + 1);
        Write([.. VolumeOwnership.Put(_state, volume, _ids.Uid())]);
        if (wins && claim is not null && VolumeSwitch.Find(_state, volume.Name) is { } stored)
        {
            ClaimEvent.Recover recover = new(stored, current is null ? null : Displaced(current, identity));
            Write(ClaimMachine.Apply(_state, claim.Key, recover).OrThrow());
        }
    }

    // The lost cluster may have given the namespace's name to another team.
    bool IsOwnData(VolumeIdentity identity, PersistentVolumeClaim claim, PersistentVolume? current) =>
        DataOwners.Owns(_state, claim.Namespace, identity.Owner)
        || identity.Lineage == (current is null ? claim.Metadata.Uid : VolumeIdentity.Of(current).Lineage);

    bool Wins(VolumeIdentity identity, PersistentVolumeClaim claim, PersistentVolume? current, bool isStoodInFor)
    {
        if (current is null)
            return claim.IsBound()
                ? PersistentVolume.IsProvisioned(claim.Spec.VolumeName ?? "")
                    && claim.NodeName() is not null
                    && VolumeSwitch.Find(_state, claim.Spec.VolumeName)?.IsBuiltIn() != false
                : VolumeChoice.WantsEarlierData(_state, claim)
                    && (identity.Bound || identity.Lineage == claim.Metadata.Uid)
                    && !(VolumeChoice.Survivor(_state, claim)?.DataGeneration() > identity.Generation);
        var isSettled =
            current.Annotation(VolumeAnnotations.StandIn) is not null
            && identity.Generation < current.Metadata.CreationTimestamp?.ToUnixTimeMilliseconds()
            && _now - current.Metadata.CreationTimestamp > StandInGrace;
        return !isSettled
            && ((isStoodInFor && identity.Successor is null) || identity.Generation >= current.DataGeneration());
    }

    string? Standing(VolumeIdentity identity, PersistentVolumeClaim? claim) =>
        !identity.Bound ? null
        : claim?.IsBound() == true && !IsDoomed(claim.Key) ? VolumeAnnotations.Diverged
        : IsFirstSinceRestore ? VolumeAnnotations.AwaitsClaim
        : null;

    // Pods may have written to it since the restore, unless its node was away or knew better.
    string Displaced(PersistentVolume current, VolumeIdentity winner)
    {
        var old = KnownVolume.Of(_state, current);
        var wasServed =
            RestoreEpoch.HasReported(_before, old.Node) && old is { Held: not null, Identity.Successor: null };
        return wasServed || old.Identity?.Lineage != winner.Lineage
            ? VolumeAnnotations.Diverged
            : VolumeAnnotations.Outdated;
    }

    void Write(params IReadOnlyList<Operation> operations)
    {
        // The first write of an object in a command checks its revision, and changes it.
        List<Operation> checkedOnce = [];
        foreach (var operation in operations.Where(each => each is not Expect expect || !_written.Contains(expect.Key)))
        {
            if (operation is Create create)
                _written.Add(create.Resource.Key);
            checkedOnce.Add(
                operation is Update { Resource: var resource } && !_written.Add(resource.Key)
                    ? new Update(resource with { Metadata = resource.Metadata.Unversioned() })
                    : operation
            );
        }

        _state = StateMachine.Apply(_state, new Command(_ids.Uid(), _now, "") { Operations = checkedOnce }).Next;
        _operations.AddRange(checkedOnce);
    }
}
