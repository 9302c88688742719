using System.Runtime.CompilerServices;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage.Operations;

namespace Orchestrator.Model.Storage;

/// <summary>The state of a claim's data, decoded from the stored objects. See docs/design/claims.md.</summary>
public abstract record ClaimState
{
    // Keyed by the immutable set of volumes, so that a claim's state costs no scan of them.
    static readonly ConditionalWeakTable<object, ILookup<ResourceKey, PersistentVolume>> Reserved = [];

    ClaimState() { }

    /// <summary>It has no volume, and no earlier data to wait for.</summary>
    public sealed record Pending : ClaimState;

    public sealed record Bound(PersistentVolume Volume) : ClaimState;

    /// <summary>Its PersistentVolume is gone, or belongs to another claim.</summary>
    public sealed record Lost : ClaimState;

    /// <summary>A move or restore is about to replace its volume.</summary>
    public sealed record Held(PersistentVolume Volume, string Holder) : ClaimState;

    /// <summary>Its standby is about to replace its volume.</summary>
    public sealed record Promoting(PersistentVolume Volume, VolumeMove Move) : ClaimState;

    /// <summary>A rollback or an adoption has reserved another volume for it.</summary>
    public sealed record Switching(PersistentVolume Next) : ClaimState;

    /// <summary>Also after a failure: an empty volume in place of the restored one would look like lost data.</summary>
    public sealed record Restoring(VolumeRestore Restore) : ClaimState;

    /// <summary>A rollback brought it back without its data.</summary>
    public sealed record DataLost(string Reason) : ClaimState;

    /// <summary>These nodes have not reported since the cluster was restored, and may hold newer data.</summary>
    /// <param name="Volume">Null for an unbound claim.</param>
    public sealed record Unconfirmed(PersistentVolume? Volume, IReadOnlyList<string> Nodes) : ClaimState;

    /// <summary>A restored cluster has found data of its name, which another namespace of that name wrote.</summary>
    public sealed record Unowned : ClaimState;

    public static ClaimState Of(ClusterState state, PersistentVolumeClaim claim) =>
        ReservedFor(state, claim) is { } next ? new Switching(next)
        : claim.IsBound() ? OfBound(state, claim)
        : OfUnbound(state, claim);

    static ClaimState OfBound(ClusterState state, PersistentVolumeClaim claim)
    {
        var volume = state.Find<PersistentVolume>(PersistentVolume.KindName, "", claim.Spec.VolumeName ?? "");
        if (volume is null || !volume.IsBoundTo(claim))
            return new Lost();
        if (VolumeHold.HolderOf(volume) is { } holder)
            return PromotionNamed(state, claim, holder) is { } move
                ? new Promoting(volume, move)
                : new Held(volume, holder);
        return
            RestoreEpoch.AwaitedNodes(state).Where(node => node != claim.NodeName()).ToList() is [_, ..] nodes
            && volume.IsBuiltIn()
            && volume.Annotation(VolumeAnnotations.Ephemeral) is null
            && volume.Annotation(VolumeAnnotations.Confirmed) != RestoreEpoch.Id(state)
            ? new Unconfirmed(volume, nodes)
            : new Bound(volume);
    }

    static VolumeMove? PromotionNamed(ClusterState state, PersistentVolumeClaim claim, string holder) =>
        state.Find<VolumeMove>(VolumeMove.KindName, claim.Namespace, holder[(holder.IndexOf('/') + 1)..])
            is { Status.Method: ReplicatedVolumes.MoveMethod } move
        && VolumeHold.NameOf(move) == holder
            ? move
            : null;

    static ClaimState OfUnbound(ClusterState state, PersistentVolumeClaim claim)
    {
        var restore = state
            .In<VolumeRestore>(VolumeRestore.KindName, claim.Namespace)
            .Where(each => each.Spec.ClaimName == claim.Name && each.Status.Phase != VolumeOperationPhase.Succeeded)
            .MinBy(each => each.Status.IsFinished());
        if (restore is not null)
            return new Restoring(restore);
        ClaimState? waiting =
            claim.Annotation(VolumeAnnotations.DataLost) is { } lost ? new DataLost(lost)
            : RestoreEpoch.AwaitedNodes(state).ToList() is [_, ..] nodes ? new Unconfirmed(null, nodes)
            : HasUnownedSurvivor(state, claim) ? new Unowned()
            : null;
        return
            waiting is not null
            && VolumeChoice.WantsEarlierData(state, claim)
            && VolumeChoice.Offered(state, claim) is []
            ? waiting
            : new Pending();
    }

    static bool HasUnownedSurvivor(ClusterState state, PersistentVolumeClaim claim) =>
        RestoreEpoch.Start(state) > 0
        && state
            .All<PersistentVolume>(PersistentVolume.KindName)
            .Any(volume =>
                volume.Annotation(VolumeAnnotations.Recovery) == VolumeAnnotations.AwaitsClaim
                && volume.Spec.ClaimRef?.Key == claim.Key
                && !DataOwners.Owns(state, claim.Namespace, volume.Annotation(DataOwners.Owner))
            );

    static PersistentVolume? ReservedFor(ClusterState state, PersistentVolumeClaim claim) =>
        state.Objects.TryGetValue(PersistentVolume.KindName, out var volumes)
            ? Reserved
                .GetValue(volumes, _ => Reservations(state))[claim.Key]
                .Where(volume => volume.Annotation(VolumeAnnotations.AdoptedBy) == claim.Metadata.Uid)
                .MinBy(volume => volume.DataGeneration())
            : null;

    static ILookup<ResourceKey, PersistentVolume> Reservations(ClusterState state) =>
        state
            .All<PersistentVolume>(PersistentVolume.KindName)
            .Where(volume => volume.Spec.ClaimRef is { Uid: null } && volume.IsBuiltIn() && !volume.IsBeingDeleted())
            .Where(volume => volume.Annotation(VolumeAnnotations.AdoptedBy) is not null)
            .ToLookup(volume => volume.Spec.ClaimRef!.Key); // checked above
}
