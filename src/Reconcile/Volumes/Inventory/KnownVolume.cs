using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Volumes.Moves;

namespace Orchestrator.Reconcile.Volumes.Inventory;

public enum VolumeState
{
    Bound,

    /// <summary>It has a PersistentVolume and no claim.</summary>
    Released,

    /// <summary>The unfinished result of a move or restore, or a standby.</summary>
    Copying,

    /// <summary>Deleted, or about to be.</summary>
    Trash,

    /// <summary>Its PersistentVolume is gone.</summary>
    Orphaned,

    /// <summary>Another cluster wrote it.</summary>
    Foreign,

    /// <summary>It has been used, and its node does not have it.</summary>
    Missing,
}

/// <summary>A built-in volume, from its PersistentVolume, its node's report, or both.</summary>
/// <param name="Identity">Null if neither says whose it is.</param>
public sealed record KnownVolume(
    string Name,
    string Node,
    VolumeIdentity? Identity,
    PersistentVolume? Volume,
    HeldVolume? Held
)
{
    public string Place => $"volume {Name} on node {Node}";

    public static IEnumerable<KnownVolume> All(ClusterState state) =>
        state
            .All<PersistentVolume>(PersistentVolume.KindName)
            .Where(volume => volume.IsBuiltIn())
            .Select(volume => Of(state, volume))
            .Concat(
                from each in NodeInventory.All(state)
                from held in each.Inventory.Volumes
                where VolumeSwitch.Find(state, held.Name)?.NodeName() != each.Node
                select new KnownVolume(held.Name, each.Node, held.Identity, null, held)
            );

    public static KnownVolume Of(ClusterState state, PersistentVolume volume)
    {
        var node = volume.NodeName()!; // a built-in volume has one
        var held = NodeInventory.Of(state, node)?.Find(volume.Name);
        var identity = VolumeIdentity.Of(volume) with
        {
            Cluster = VolumeIdentity.ClusterOf(state),
            Bound = VolumeChoice.PhaseOf(state, volume) == VolumePhase.Bound,
        };
        return new(volume.Name, node, identity.MergeInto(held?.Identity), volume, held);
    }

    /// <summary>The built-in volume that a claim is bound to, if any.</summary>
    public static PersistentVolume? BoundTo(ClusterState state, ResourceKey key) =>
        state.Find(key) is PersistentVolumeClaim claim
        && VolumeSwitch.Find(state, claim.Spec.VolumeName) is { } volume
        && volume.IsBuiltIn()
        && volume.IsBoundTo(claim)
            ? volume
            : null;

    public VolumeState StateIn(ClusterState state)
    {
        if (Volume is null)
            return Identity?.IsOf(state) == false ? VolumeState.Foreign
                : Held?.TrashedAt is null ? VolumeState.Orphaned
                : VolumeState.Trash;
        var isBound = VolumeChoice.PhaseOf(state, Volume) == VolumePhase.Bound;
        return VolumeSwitch.IsIncoming(Volume) ? VolumeState.Copying
            : !isBound && VolumeChoice.IsReclaimed(Volume) ? VolumeState.Trash
            : Held is null && Volume.Status.Usage == VolumeUsage.Used && NodeInventory.Of(state, Node) is not null
                ? VolumeState.Missing
            : isBound ? VolumeState.Bound
            : VolumeState.Released;
    }

    /// <summary>When it is purged from the trash; null if it is not there, or is wanted again.</summary>
    public DateTimeOffset? Expiry(ClusterState state) =>
        Volume is null ? Held?.TrashedAt?.AddSeconds(NodeInventory.Of(state, Node)?.TrashSeconds ?? 0) : null;

    /// <summary>Why no claim can get it, to follow <see cref="Place"/>; null if one can.</summary>
    public string? WhyUnavailable(ClusterState state, DateTimeOffset now) =>
        Volume switch
        {
            null => Expiry(state) <= now && Held?.Expired != false ? "has expired from the trash" : null,
            _ when Volume.IsStandby() => "is a standby; `orch volume promote` switches to it",
            _ when VolumeSwitch.IsIncoming(Volume) => "is an unfinished copy",
            { Spec.ClaimRef: { } owner } when VolumeChoice.PhaseOf(state, Volume) == VolumePhase.Bound =>
                $"is bound to claim {owner.Namespace}/{owner.Name}",
            { Metadata: { DeletionTimestamp: not null, Finalizers.Count: > 0 } } => "is being deleted",
            _ when VolumeChoice.IsReclaimed(Volume) && TrashTime(state, Volume) is null => "is being deleted for good",
            _ => null,
        };

    /// <summary>How long its data would outlast its deletion; null for not at all.</summary>
    public static TimeSpan? TrashTime(ClusterState state, PersistentVolume volume) =>
        volume.IsBuiltIn()
        && volume.Annotation(VolumeAnnotations.Ephemeral) is null
        && !VolumeSwitch.IsCopy(volume.Spec.ClaimRef?.Name ?? "")
        && NodeInventory.Of(state, volume.NodeName() ?? "") is { TrashSeconds: > 0 and var seconds }
            ? TimeSpan.FromSeconds(seconds)
            : null;
}
