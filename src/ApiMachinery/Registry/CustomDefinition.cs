using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiMachinery.Registry;

/// <summary>A view of one revision of a CustomResourceDefinition, valid or not. Its JSON is shared and never modified.</summary>
public sealed class CustomDefinition
{
    static readonly ConditionalWeakTable<Resource, CustomDefinition> Views = [];

    CustomDefinition(Unstructured crd)
    {
        (Resource, Spec, Status) = (crd, Part("spec"), Part("status"));
        Group = Spec.StringIn("group");
        Names = CustomNames.From(Spec["names"]).WithDefaults();
        Versions = [.. Spec.ObjectsIn("versions").Select(each => new CustomVersion(this, each))];

        JsonObject Part(string name) =>
            (crd.Field(name) is { ValueKind: JsonValueKind.Object } part ? JsonObject.Create(part) : null) ?? [];
    }

    public Resource Resource { get; }

    public JsonObject Spec { get; }

    public JsonObject Status { get; }

    public string Group { get; }

    public CustomNames Names { get; }

    public IReadOnlyList<CustomVersion> Versions { get; }

    /// <summary>Only for a definition that is served, which has one.</summary>
    public CustomVersion Storage => Versions.First(each => each.IsStorage);

    public bool IsNamespaced => Spec.StringIn("scope") == "Namespaced";

    public bool IsTerminating => Resource.Metadata.DeletionTimestamp is not null;

    public bool ConvertsByWebhook => Spec["conversion"].StringIn("strategy") == "Webhook";

    /// <summary>Whether it is the real definition of a kind that is also implemented here, such as Gateway.</summary>
    public bool ExtendsBuiltIn =>
        Model.Kinds.Find($"{Group}/", Names.Kind) is not null
        || (
            StoredVersions.ToList() is [var only] // objects without a record keep the version that they were stored in
            && BuiltInResources.Registry.FindByKind($"{Group}/{only}", Names.Kind)
                is { IsBuiltIn: false, StoredAs: null }
            && !(ConvertsByWebhook && Versions.Count > 1)
        );

    /// <summary>Every version that objects may be stored in.</summary>
    public IEnumerable<string> StoredVersions =>
        Status
            .StringsIn("storedVersions")
            .Union(Versions.Where(each => each.IsStorage).Take(1).Select(each => each.Name));

    public static CustomDefinition Of(Resource crd) => Views.GetValue(crd, each => new((Unstructured)each));

    public CustomVersion? FindVersion(string apiVersion) =>
        Versions.FirstOrDefault(each => each.ApiVersion == apiVersion);
}
