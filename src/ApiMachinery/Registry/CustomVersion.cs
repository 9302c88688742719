using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.Registry;

/// <summary>One entry of a CRD's versions.</summary>
public sealed class CustomVersion(CustomDefinition definition, JsonObject json)
{
    public CustomDefinition Definition => definition;

    public JsonObject Json => json;

    public string Name { get; } = json.StringIn("name");

    public string ApiVersion { get; } = $"{definition.Group}/{json.StringIn("name")}";

    public bool IsServed => json.HasTrue("served");

    public bool IsStorage => json.HasTrue("storage");

    public bool HasStatus => json["subresources"].Child("status") is not null;

    /// <summary>Null without a scale subresource.</summary>
    public ScalePaths? Scale =>
        json["subresources"].Child("scale") is { } scale
            ? new(
                scale.StringIn("specReplicasPath"),
                scale.StringIn("statusReplicasPath"),
                scale.StringIn("labelSelectorPath")
            )
            : null;

    /// <summary>A version without a schema, as <c>orch</c> discovers it, takes any fields.</summary>
    public StructuralSchema Structural =>
        field ??= new(
            json["schema"].Child("openAPIV3Schema") as JsonObject
                ?? new() { ["type"] = "object", [StructuralSchema.PreserveUnknownFields] = true },
            isRoot: true
        );

    public Schema Schema => field ??= Structural.ToSchema();

    /// <summary>What every request for this version is warned of.</summary>
    public IEnumerable<string> Warnings =>
        json.HasTrue("deprecated") ? [json["deprecationWarning"].AsString() ?? UsualWarning()] : [];

    public ResourceDefinition ToResource(CustomNames names)
    {
        List<Subresource> subresources = [];
        if (HasStatus)
            subresources.Add(new("status", ApiVersion, names.Kind, ["get", "patch", "update"]));
        if (Scale is not null)
            subresources.Add(new("scale", "autoscaling/v1", "Scale", ["get", "patch", "update"]));
        // A record has one version, whichever the definition prefers.
        var stored = Model.Kinds.Find(ApiVersion, names.Kind)?.ApiVersion ?? definition.Storage.ApiVersion;
        return new(definition.Group, Name, names.Kind, names.Plural, definition.IsNamespaced)
        {
            Custom = this,
            Singular = names.Singular,
            ListKind = names.ListKind,
            ShortNames = names.ShortNames,
            Categories = names.Categories,
            Verbs = ["delete", "deletecollection", "get", "list", "patch", "create", "update", "watch"],
            Subresources = subresources,
            LoadSchema = () => Schema,
            StoredAs = stored == ApiVersion ? null : stored,
            IsBuiltIn = false,
            HasGeneration = true,
            SelectableFields = json.ObjectsIn("selectableFields")
                .Select(each => each.StringIn("jsonPath").TrimStart('.'))
                .Distinct()
                .ToDictionary(path => path),
        };
    }

    string UsualWarning()
    {
        var best = definition
            .Versions.Where(each => each == this || (each.IsServed && !each.Json.HasTrue("deprecated")))
            .MinBy(each => each.Name, VersionPriority.Order);
        var kind = definition.Names.Kind;
        return $"{ApiVersion} {kind} is deprecated{(best == this ? "" : $"; use {best?.ApiVersion} {kind}")}";
    }
}

/// <summary>Where the fields of a Scale are in its object, such as <c>.spec.replicas</c>.</summary>
/// <param name="Selector">Empty for none.</param>
public sealed record ScalePaths(string Spec, string Status, string Selector);
