using System.Text.Json;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;

namespace Orchestrator.Reconcile.Volumes.Inventory;

/// <summary>
/// Whose data a built-in volume holds. Its node keeps this beside the data, with enough to create the PersistentVolume
/// again. <see cref="VolumeAnnotations"/> explains the fields.
/// </summary>
/// <param name="Cluster">Empty if only servers of an earlier release have described the volume.</param>
public sealed record VolumeIdentity(
    string Cluster,
    string Namespace,
    string Claim,
    string ClaimUid,
    string Lineage,
    long Generation
)
{
    /// <summary>Its claim had it when the node last heard from the cluster.</summary>
    public bool Bound { get; init; }

    /// <summary>Where a claim of its name has newer data, as "volume V on node N".</summary>
    public string? Successor { get; init; }

    /// <summary>The successor continues this data, so this is an outdated copy.</summary>
    public bool Replaced { get; init; }

    public bool Ephemeral { get; init; }

    public bool Retain { get; init; }

    public bool Sized { get; init; }

    /// <summary>Null is false, so that other volumes' files stay as earlier releases wrote them.</summary>
    public bool? Replicated { get; init; }

    /// <summary>It has never been promoted. It is also <see cref="Ephemeral"/>, so that no recovery picks it.</summary>
    public bool? Standby { get; init; }

    public long CapacityBytes { get; init; }

    public string? StorageClass { get; init; }

    /// <summary>See <see cref="DataOwners"/>. Null if an earlier release has written it.</summary>
    public string? Owner { get; init; }

    public ResourceKey ClaimKey() => new(PersistentVolumeClaim.KindName, Namespace, Claim);

    /// <summary>The default namespace can't be deleted, and every restore keeps its uid, also one with a new CA.</summary>
    public static string ClusterOf(ClusterState state) =>
        state.Find(new(Model.Meta.Namespace.KindName, "", Model.Meta.Namespace.Default))?.Metadata.Uid ?? "";

    public bool IsOf(ClusterState state) => Cluster.Length == 0 || Cluster == ClusterOf(state);

    /// <summary>What the object alone says of a built-in volume.</summary>
    public static VolumeIdentity Of(PersistentVolume volume) =>
        new(
            volume.Annotation(VolumeAnnotations.Cluster) ?? "",
            volume.Spec.ClaimRef?.Namespace ?? "",
            volume.Spec.ClaimRef?.Name.Split(':')[^1] ?? "", // the copies of a move have a prefix
            volume.Spec.ClaimRef?.Uid ?? "",
            volume.Annotation(VolumeAnnotations.Lineage) ?? volume.Name[PersistentVolume.ProvisionedPrefix.Length..],
            volume.DataGeneration()
        )
        {
            Successor = volume.Annotation(VolumeAnnotations.ReplacedBy),
            Replaced = volume.Annotation(VolumeAnnotations.ReplacedBy) is not null,
            Ephemeral = volume.Annotation(VolumeAnnotations.Ephemeral) is not null,
            Retain = volume.Spec.PersistentVolumeReclaimPolicy != ReclaimPolicy.Delete,
            Sized = volume.LimitBytes() > 0,
            Replicated = volume.IsReplicated() ? true : null,
            CapacityBytes = volume.Spec.Capacity.GetValueOrDefault(ResourceNames.Storage).Units,
            StorageClass = volume.Spec.StorageClassName,
            Owner = volume.Annotation(DataOwners.Owner),
        };

    /// <summary>What a node stores beside a standby: enough to find and adopt it, and below every claim's volume.</summary>
    public static VolumeIdentity OfStandby(PersistentVolume standby) =>
        Of(standby) with
        {
            ClaimUid = "",
            Lineage = standby.Name,
            Generation = 0,
            Ephemeral = true,
            Retain = true,
            Standby = true,
        };

    /// <summary>What a node keeps when it is sent this. A restored state must not erase what the node knows.</summary>
    public VolumeIdentity MergeInto(VolumeIdentity? stored) =>
        stored is null || stored.Generation < Generation ? this
        : stored.Generation > Generation ? stored
        : this with
        {
            Cluster = Cluster.Length > 0 ? Cluster : stored.Cluster,
            Successor = stored.Successor ?? Successor,
            Replaced = stored.Replaced || Replaced,
            Owner = Owner ?? stored.Owner,
        };

    public string ToJson() => JsonSerializer.Serialize(this, InventoryJson.Default.VolumeIdentity);

    /// <exception cref="JsonException">It is not an identity.</exception>
    public static VolumeIdentity Parse(string json) =>
        JsonSerializer.Deserialize(json, InventoryJson.Default.VolumeIdentity)
        ?? throw new JsonException("a volume's identity must not be null");
}
