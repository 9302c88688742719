using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Schema;
using Orchestrator.Model.Values;

namespace Orchestrator.Model.Storage;

/// <summary>
/// A directory that outlives pods. It comes to stand on the node of the first pod that uses it, and pods follow it there from then on. Source: Kubernetes core/v1 PersistentVolumeClaim.
/// </summary>
public sealed record PersistentVolumeClaim() : Resource<PersistentVolumeClaimSpec, PersistentVolumeClaimStatus>("v1", KindName)
{
    public const string KindName = "PersistentVolumeClaim";

    /// <summary>On a claim that is bound: its node.</summary>
    public const string NodeAnnotation = "volume.kubernetes.io/selected-node";

    /// <summary>Whether it was asked to go, and waits for the pods that use it.</summary>
    public bool IsBeingDeleted() => Metadata.DeletionTimestamp is not null;

    /// <summary>Whether a pod on a node uses it. Source: Kubernetes, "Storage Object in Use Protection".</summary>
    public bool IsInUse(State.ClusterState state) =>
        state.In<Pod>(Pod.KindName, Namespace).Any(pod => pod.Spec.NodeName is not null && !pod.IsTerminal() && pod.Uses(this));

    /// <summary>The node that its volume is on; null as long as it is not bound.</summary>
    public string? NodeName() => Spec.VolumeName is null ? null : Metadata.Annotations.GetValueOrDefault(NodeAnnotation);

    /// <summary>Whether the cluster gave it its volume. A hostPath or external one may have no node.</summary>
    public bool IsBound() =>
        NodeName() is not null || (Spec.VolumeName is not null && Status.Phase != ClaimPhase.Pending);

    /// <summary>Whether pods on several nodes may use it. A directory of one node can't offer that.</summary>
    public bool IsShared() => Spec.AccessModes.Any(mode => mode is AccessMode.ReadWriteMany or AccessMode.ReadOnlyMany);

    /// <summary>This claim on the volume that <paramref name="live"/> has, and on its node; on none if that has none.</summary>
    public PersistentVolumeClaim WithVolumeOf(PersistentVolumeClaim live) =>
        live.IsBound() ? On(live.Spec.VolumeName, live.NodeName())
        : SelectedNode() is { } node && node == live.SelectedNode() ? this
        : Unbound();

    /// <summary>The node that an external provisioner is asked to create its volume for.</summary>
    public string? SelectedNode() =>
        Spec.VolumeName is null ? Metadata.Annotations.GetValueOrDefault(NodeAnnotation) : null;

    /// <summary>This claim as anybody may ask for it: it may name a volume, but only the cluster says that it has it.</summary>
    public PersistentVolumeClaim Unbound() => On(Spec.VolumeName, null);

    /// <summary>This claim with another volume.</summary>
    /// <param name="node">The volume's; null when it is only asked for.</param>
    public PersistentVolumeClaim On(string? volume, string? node)
    {
        if (Spec.VolumeName == volume && Metadata.Annotations.GetValueOrDefault(NodeAnnotation) == node) return this;
        var annotations = Metadata.Annotations.Where(each => each.Key != NodeAnnotation).ToDictionary();
        if (node is not null) annotations[NodeAnnotation] = node;
        return this with { Metadata = Metadata with { Annotations = annotations }, Spec = Spec with { VolumeName = volume } };
    }
}

[ExtensionFields(VolumeModes.Field, ExternalStorage.DataSourceField, ExternalStorage.DataSourceRefField,
    ExternalStorage.AttributesClassField)]
public sealed record PersistentVolumeClaimSpec : Extensible
{
    public IReadOnlyList<AccessMode> AccessModes { get; init => field = value ?? []; } = [];

    public VolumeResources Resources { get; init => field = value ?? new(); } = new();

    /// <summary>The StorageClass that says what becomes of its volume; without one it is retained.</summary>
    public string? StorageClassName { get; init; }

    /// <summary>Only volumes with such labels will do, and none is made for it.</summary>
    public LabelSelector? Selector { get; init; }

    /// <summary>Its volume, or the one that it asks for.</summary>
    public string? VolumeName { get; init => field = value is "" ? null : value; }
}

/// <summary>How much is asked for. It is kept for the record: a directory of a node has no limit of its own.</summary>
public sealed record VolumeResources : Extensible
{
    public IReadOnlyDictionary<string, Quantity> Requests { get; init => field = value ?? ResourceNames.None; } = ResourceNames.None;
}

public enum AccessMode
{
    ReadWriteOnce,
    ReadOnlyMany,
    ReadWriteMany,
    ReadWriteOncePod,
}

public sealed record PersistentVolumeClaimStatus : Extensible
{
    public ClaimPhase Phase { get; init; }

    public IReadOnlyDictionary<string, Quantity> Capacity { get; init => field = value ?? ResourceNames.None; } = ResourceNames.None;
}

public enum ClaimPhase
{
    /// <summary>No pod has used it yet, or the volume that it asks for is not to be had.</summary>
    Pending,
    Bound,

    /// <summary>Its volume was deleted.</summary>
    Lost,
}
