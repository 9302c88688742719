using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Storage;

/// <summary>Sized volumes with an asynchronous standby on another node. See docs/design/replication.md.</summary>
public static class ReplicatedVolumes
{
    public const string Provisioner = "orchestrator/replicated";

    /// <summary>The StorageClass that every cluster has.</summary>
    public const string ClassName = "orch-replicated";

    /// <summary>The status.method of a VolumeMove that switches to the standby.</summary>
    public const string MoveMethod = "standby";

    /// <summary>From this size on, half of the reserve lasts until a snapshot is deleted.</summary>
    const long MaxReserveBytes = 4L << 30;

    const long MetadataBytes = 512L << 20;

    public static bool IsReplicated(this PersistentVolume volume) =>
        volume.Annotation(SizedVolumes.ProvisionedBy) == Provisioner && volume.IsBuiltIn();

    public static bool IsStandby(this PersistentVolume volume) =>
        volume.Annotation(VolumeAnnotations.StandbyOf) is not null && !volume.IsBeingDeleted();

    /// <summary>Whether the claim's next built-in volume is replicated.</summary>
    public static bool IsWanted(ClusterState state, PersistentVolumeClaim claim) =>
        claim.Annotation(VolumeAnnotations.Replicated) == "true"
        // The built-in class is missing until a leader has created it.
        || (
            VolumeChoice.ClassOf(state, claim) is { } its
                ? its.Provisioner == Provisioner
                : claim.Spec.StorageClassName == ClassName
        )
        || state.Find<PersistentVolume>(PersistentVolume.KindName, "", claim.Spec.VolumeName ?? "")?.IsReplicated()
            == true;

    /// <summary>The claim, marked so that its later volumes are replicated whatever its class.</summary>
    public static PersistentVolumeClaim AsReplicated(this PersistentVolumeClaim claim) =>
        claim with
        {
            Metadata = claim.Metadata with
            {
                Annotations = new Dictionary<string, string>(claim.Metadata.Annotations)
                {
                    [VolumeAnnotations.Replicated] = "true",
                },
            },
        };

    /// <summary>
    /// What must be free before a snapshot. Until the next one, an application that stays within its request can't take
    /// more than the request.
    /// </summary>
    public static long ReserveBytes(long limitBytes) => Math.Min(limitBytes, MaxReserveBytes) + (MetadataBytes / 4);

    /// <summary>What each copy allocates. btrfs keeps a partly overwritten extent whole, which can double the data.</summary>
    public static long ImageBytes(long limitBytes) =>
        long.CreateSaturating(
            (2 * (Int128)Math.Max(limitBytes, SizedVolumes.MinBytes))
                + Math.Clamp(limitBytes, SizedVolumes.MinBytes, MaxReserveBytes)
                + MetadataBytes
        );

    public static long ImageBytes(PersistentVolume volume) =>
        ImageBytes(volume.Spec.Capacity.GetValueOrDefault(ResourceNames.Storage).Units);
}
