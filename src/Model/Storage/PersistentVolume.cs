using System.Text.Json.Serialization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Schema;
using Orchestrator.Model.Values;

namespace Orchestrator.Model.Storage;

/// <summary>
/// A directory of one node, for one claim at a time: made by the cluster for a claim, or one that is there already (<c>local</c>). Source: Kubernetes core/v1 PersistentVolume.
/// </summary>
public sealed record PersistentVolume() : Resource<PersistentVolumeSpec, PersistentVolumeStatus>("v1", KindName)
{
    public const string KindName = "PersistentVolume";

    /// <summary>How the names of those begin that the cluster makes, and of no others.</summary>
    public const string ProvisionedPrefix = "pvc-";

    /// <summary>The label by which its affinity names its node.</summary>
    public const string Hostname = "kubernetes.io/hostname";

    /// <summary>Whether the volume of this name is a directory that the node's agent makes.</summary>
    public static bool IsProvisioned(string name) => name.StartsWith(ProvisionedPrefix, StringComparison.Ordinal);

    /// <summary>The node that it is on; null when its affinity says anything else than one node's name.</summary>
    public string? NodeName() =>
        Spec.NodeAffinity?.Required?.NodeSelectorTerms is [{ MatchExpressions: [{ Key: Hostname, Operator: NodeSelectorOperator.In, Values: [var node] }] }] ? node : null;

    /// <summary>Whether its node affinity, if it has one, allows the node.</summary>
    public bool IsOn(Nodes.Node node) => NodeName() is { } only
        ? only == node.Name
        : Spec.NodeAffinity?.Required?.NodeSelectorTerms.Any(term => term.Matches(node.Name, node.Metadata.Labels))
            != false;

    /// <summary>Whether its path is the operator's, so that the cluster never removes it.</summary>
    public bool IsStatic() => Spec.Local is not null || Spec.HostPath is not null;

    /// <summary>Whether it is a path of a node. Of the others, only external ones are ever bound.</summary>
    public bool IsUsable() => !Spec.IsBlock() && (Spec.HostPath is not null
        || (NodeName() is not null && (Spec.Local is not null || (IsProvisioned(Name) && !HasOtherSource()))));

    /// <summary>Whether it has an <see cref="ExternalSource"/>. The cluster never touches such a one's files.</summary>
    public bool IsExternal() => ExternalSource.Of(Spec) is not null;

    /// <summary>Whether several nodes may have it at once.</summary>
    public bool IsShared() => Spec.AccessModes.Any(mode => mode is AccessMode.ReadWriteMany or AccessMode.ReadOnlyMany);

    /// <summary>Such as nfs or csi: of the fields that the spec does not declare, only sources are objects.</summary>
    public bool HasOtherSource() => Spec.OtherFields?.Any(field => field.Value.ValueKind == System.Text.Json.JsonValueKind.Object && field.Key[0] != '$') == true;

    public bool IsBeingDeleted() => Metadata.DeletionTimestamp is not null;

    /// <summary>Whether it is this very claim's, and not that of an earlier one of the name.</summary>
    public bool IsBoundTo(PersistentVolumeClaim claim) => Spec.ClaimRef is { Uid: { } uid } reference && uid == claim.Metadata.Uid && reference.Key == claim.Key;
}

[ExtensionFields(VolumeModes.Field, ExternalSource.CsiField, ExternalSource.NfsField, ExternalSource.IscsiField,
    ExternalStorage.MountOptionsField, ExternalStorage.AttributesClassField)]
public sealed record PersistentVolumeSpec : Extensible
{
    public IReadOnlyDictionary<string, Quantity> Capacity { get; init => field = value ?? ResourceNames.None; } = ResourceNames.None;

    public IReadOnlyList<AccessMode> AccessModes { get; init => field = value ?? []; } = [];

    public ReclaimPolicy PersistentVolumeReclaimPolicy { get; init; }

    public string? StorageClassName { get; init; }

    public ClaimReference? ClaimRef { get; init; }

    /// <summary>Where it is.</summary>
    [Immutable]
    public VolumeNodeAffinity? NodeAffinity { get; init; }

    /// <summary>Null for one that the cluster has made.</summary>
    [Immutable]
    public LocalVolume? Local { get; init; }

    /// <summary>A path of whichever node its pods run on.</summary>
    [Immutable]
    public HostPathVolume? HostPath { get; init; }
}

/// <summary>The volumeMode of a volume or claim. Only external volumes can be Block.</summary>
public static class VolumeModes
{
    public const string Field = "volumeMode";

    public static bool IsBlock(this Extensible spec) => spec.ExtensionText(Field) == "Block";
}

/// <summary>A directory that the node has already, such as a disk's mount point. The cluster neither makes nor removes it.</summary>
[ExtensionFields(FsTypeField)]
public sealed record LocalVolume : Extensible
{
    public const string FsTypeField = "fsType";

    public required string Path { get; init; }
}

public enum ReclaimPolicy
{
    /// <summary>The directory stays when the claim goes.</summary>
    Retain,

    /// <summary>The directory goes with all that is in it, and the volume after it.</summary>
    Delete,

    /// <summary>Deprecated in Kubernetes, and taken as <see cref="Retain"/>.</summary>
    Recycle,
}

public sealed record ClaimReference : Extensible
{
    public required string Namespace { get; init; }

    public required string Name { get; init; }

    /// <summary>Null while the volume is only reserved for a claim of this name.</summary>
    public string? Uid { get; init; }

    [JsonIgnore]
    public ResourceKey Key => new(PersistentVolumeClaim.KindName, Namespace, Name);
}

public sealed record VolumeNodeAffinity : Extensible
{
    public NodeSelector? Required { get; init; }
}

public sealed record PersistentVolumeStatus : Extensible
{
    public VolumePhase Phase { get; init; }

    /// <summary>Null before its first claim, and for a volume that an earlier release has bound.</summary>
    public VolumeUsage? Usage { get; init; }
}

public enum VolumeUsage
{
    /// <summary>No pod has mounted it yet, so its directory may be missing or empty.</summary>
    Unused,

    /// <summary>A pod has mounted it. If its data is missing, pods wait.</summary>
    Used,
}

public enum VolumePhase
{
    Bound,

    /// <summary>Its claim is gone; what is in it is not, or not yet.</summary>
    Released,

    /// <summary>No claim has had it, or it was freed of its <c>claimRef</c>.</summary>
    Available,
}
