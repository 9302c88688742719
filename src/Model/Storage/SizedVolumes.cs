using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage.Operations;

namespace Orchestrator.Model.Storage;

/// <summary>Volumes whose capacity is enforced: each is a filesystem of its own, in a file on its node.</summary>
public static class SizedVolumes
{
    public const string Provisioner = "orchestrator/sized";

    /// <summary>The StorageClass that every cluster has.</summary>
    public const string ClassName = "orch-sized";

    /// <summary>Smaller requests are rounded up: btrfs refuses to be resized to less.</summary>
    public const long MinBytes = 256L << 20;

    /// <summary>Upstream's annotation on a PersistentVolume. It outlasts changes of the class.</summary>
    public const string ProvisionedBy = "pv.kubernetes.io/provisioned-by";

    /// <summary>On a PersistentVolume: why it could not grow to its claim's request.</summary>
    public const string ResizeError = VolumeOperations.Group + "/resize-error";

    /// <summary>Whether the cluster created it on one node, with or without a size limit.</summary>
    public static bool IsBuiltIn(this PersistentVolume volume) =>
        volume.IsUsable() && !volume.IsStatic() && !volume.HasOtherSource();

    /// <summary>The enforced size in bytes; 0 for any other volume.</summary>
    public static long LimitBytes(this PersistentVolume volume) =>
        volume.IsBuiltIn() && volume.Annotation(ProvisionedBy) is Provisioner or ReplicatedVolumes.Provisioner
            ? volume.Spec.Capacity.GetValueOrDefault(ResourceNames.Storage).Units
            : 0;

    public static long RequestedBytes(this PersistentVolumeClaim claim) =>
        claim.Spec.Resources.Requests.GetValueOrDefault(ResourceNames.Storage).Units;
}
