using System.Text.Json;
using System.Text.Json.Serialization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;

namespace Orchestrator.Model.Storage;

/// <summary>
/// What becomes of the volumes of claims that name it. They are directories of the first pod's node, unless the class is external. Source: Kubernetes storage.k8s.io/v1 StorageClass.
/// </summary>
[ExtensionFields(TopologiesField, ExpansionField, ParametersField, ExternalStorage.MountOptionsField)]
public sealed record StorageClass() : Resource("storage.k8s.io/v1", KindName)
{
    public const string KindName = "StorageClass";

    /// <summary>The provisioner of a class whose claims wait for volumes that are there.</summary>
    public const string NoProvisioner = "kubernetes.io/no-provisioner";

    public const string ParametersField = "parameters";

    const string TopologiesField = "allowedTopologies", ExpansionField = "allowVolumeExpansion";

    /// <summary>Who makes the volumes, by its own word: the node for all but <see cref="NoProvisioner"/>.</summary>
    [JsonPropertyOrder(1)]
    public required string Provisioner { get; init; }

    /// <summary>Given to the volumes when they are made; later changes are for later volumes.</summary>
    [JsonPropertyOrder(2)]
    [Default("\"Delete\"")]
    public ReclaimPolicy ReclaimPolicy { get; init; } = ReclaimPolicy.Delete;

    /// <summary>A directory always waits for its first pod: only then is its node known.</summary>
    [JsonPropertyOrder(3)]
    [Default("\"WaitForFirstConsumer\"")]
    public VolumeBindingMode VolumeBindingMode { get; init; } = VolumeBindingMode.WaitForFirstConsumer;

    public bool IsDefault() =>
        Metadata.Annotations.GetValueOrDefault("storageclass.kubernetes.io/is-default-class") == "true"
        || Metadata.Annotations.GetValueOrDefault("storageclass.beta.kubernetes.io/is-default-class") == "true";

    public bool AllowsExpansion() => FieldView.Of(this, ExpansionField).Flag == true;

    public IReadOnlyDictionary<string, string> Parameters() => FieldView.Of(this, ParametersField).Map;

    /// <summary>Whether it allows volumes on some nodes only.</summary>
    public bool HasTopologies() => this.ExtensionItems(TopologiesField).Any();

    /// <summary>Whether a volume may be provisioned on the node: all requirements of one topology must hold.</summary>
    public bool Allows(Nodes.Node node) => !HasTopologies() || this.ExtensionItems(TopologiesField).Any(term =>
        Items(term, "matchLabelExpressions") is [_, ..] requirements && requirements.TrueForAll(each =>
            each.TryGetProperty("key", out var key) && node.Metadata.Labels.TryGetValue($"{key}", out var label)
            && Items(each, "values").Exists(value => $"{value}" == label)));

    static List<JsonElement> Items(JsonElement parent, string name) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out var list)
        && list.ValueKind == JsonValueKind.Array
            ? [.. list.EnumerateArray().Where(each => each.ValueKind != JsonValueKind.Null)]
            : [];

    public override bool SameSpecAs(Resource other) =>
        other is StorageClass same && Provisioner == same.Provisioner && ReclaimPolicy == same.ReclaimPolicy && VolumeBindingMode == same.VolumeBindingMode;
}

public enum VolumeBindingMode
{
    Immediate,
    WaitForFirstConsumer,
}
