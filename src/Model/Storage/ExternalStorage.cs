using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Schema;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;

namespace Orchestrator.Model.Storage;

/// <summary>What scheduler, controllers and nodes have to agree on about claims on external volumes.</summary>
public static class ExternalStorage
{
    public const string MountOptionsField = "mountOptions",
        AttributesClassField = "volumeAttributesClassName",
        DataSourceField = "dataSource",
        DataSourceRefField = "dataSourceRef";

    /// <summary>"true" on a StorageClass whose provisioner runs in the cluster and is no CSI driver.</summary>
    public const string ProvisionerAnnotation = "volume.orchestrator/external-provisioner";

    /// <summary>
    /// Whether a provisioner in the cluster creates the volumes of a class. <see cref="Provisioners"/> decides
    /// about the others.
    /// </summary>
    public static bool IsExternal(this StorageClass storageClass, ClusterState state) =>
        storageClass.Metadata.Annotations.GetValueOrDefault(ProvisionerAnnotation) == "true"
        || state.Find(CsiDriver.KeyOf(storageClass.Provisioner)) is not null
        || CsiNode.AnyHas(state, storageClass.Provisioner)
        || state // a driver that is being reinstalled
            .All<PersistentVolume>(PersistentVolume.KindName)
            .Any(each => FieldView.Of(each.Spec, ExternalSource.CsiField)["driver"].Text == storageClass.Provisioner);

    /// <summary>The claim's class, if that is external.</summary>
    public static StorageClass? ExternalClassOf(ClusterState state, PersistentVolumeClaim claim) =>
        VolumeChoice.ClassOf(state, claim) is { } its && its.IsExternal(state) ? its : null;

    /// <summary>The external volume that a claim is bound to; null if it has another, or none.</summary>
    public static PersistentVolume? VolumeOf(PersistentVolumeClaim claim, Func<ResourceKey, Resource?> find) =>
        claim.Spec.VolumeName is { } name
        && find(new ResourceKey(PersistentVolume.KindName, "", name)) is PersistentVolume volume
        && volume.IsBoundTo(claim)
        && volume.IsExternal()
            ? volume
            : null;

    /// <summary>The external volumes that a pod's claims are bound to.</summary>
    public static IEnumerable<PersistentVolume> VolumesOf(Pod pod, ClusterState state) =>
        pod.Claims()
            .Select(state.Find)
            .OfType<PersistentVolumeClaim>()
            .Where(pod.Uses)
            .Select(claim => VolumeOf(claim, state.Find))
            .OfType<PersistentVolume>();

    /// <summary>The sources of a pod's external volumes, inline and claimed.</summary>
    public static IEnumerable<ExternalSource> SourcesOf(Pod pod, ClusterState state) =>
        pod
            .Spec.Volumes.Select(volume => ExternalSource.Of(volume, pod.Namespace))
            .Concat(VolumesOf(pod, state).Select(volume => ExternalSource.Of(volume.Spec)))
            .OfType<ExternalSource>();

    /// <summary>Whether the driver's controller has grown the volume, and a node has to grow its filesystem.</summary>
    public static bool AwaitsNodeExpansion(PersistentVolumeClaim claim, PersistentVolume volume) =>
        SizeOf(claim.Status.Capacity) < SizeOf(volume.Spec.Capacity)
        && (
            FieldView.Of(claim.Status, "allocatedResourceStatuses")[ResourceNames.Storage].Text
                is "NodeResizePending"
                    or "NodeResizeInProgress"
            || FieldView
                .Of(claim.Status, "conditions")
                .Items.Any(each => each["type"].Text == "FileSystemResizePending")
        );

    public static Quantity SizeOf(IReadOnlyDictionary<string, Quantity> amounts) =>
        amounts.GetValueOrDefault(ResourceNames.Storage);
}
