namespace Orchestrator.ApiMachinery.Registry;

/// <summary>The kinds that are served. Immutable: a request uses one registry throughout, and a change makes another.</summary>
public sealed class ResourceRegistry(IReadOnlyList<ResourceDefinition> definitions)
{
    // Each index is built on first use, so that a command which only needs names starts fast.
    Dictionary<(string, string), ResourceDefinition> ByPlural =>
        field ??= All.ToDictionary(each => (each.ApiVersion, each.Plural));

    Dictionary<(string, string), ResourceDefinition> ByKind =>
        field ??= All.ToDictionary(each => (each.ApiVersion, each.Kind));

    Dictionary<string, ResourceDefinition> ByStorageName =>
        field ??= definitions
            .Where(each => each.StoredAs is null && each.Verbs.Contains("get"))
            .ToDictionary(each => each.StorageName, StringComparer.Ordinal);

    /// <summary>In the order of discovery: a group's preferred version comes first.</summary>
    public IReadOnlyList<ResourceDefinition> All =>
        field ??= [.. definitions.Where(each => each.Custom?.IsServed != false)];

    /// <summary>This registry as it is without any CustomResourceDefinition.</summary>
    public ResourceRegistry BuiltIn
    {
        get => field ?? this;
        init;
    }

    HashSet<string> ReservedGroups =>
        field ??= [
            .. definitions.Where(each => each.IsBuiltIn || !each.Verbs.Contains("create")).Select(each => each.Group),
        ];

    /// <summary>Whether the group is one of Kubernetes itself, which no CustomResourceDefinition may add to.</summary>
    public bool IsReserved(string group) => BuiltIn.ReservedGroups.Contains(group);

    /// <summary>The version of a kind that an object is in, also if that is not served. Null if it is not defined.</summary>
    public ResourceDefinition? FindFor(Model.Meta.Resource resource) =>
        FindByKind(resource.ApiVersion, resource.Kind)
        ?? definitions.FirstOrDefault(each => each.Kind == resource.Kind && each.ApiVersion == resource.ApiVersion);

    public ResourceDefinition? FindByPlural(string apiVersion, string plural) =>
        ByPlural.GetValueOrDefault((apiVersion, plural));

    public ResourceDefinition? FindByKind(string apiVersion, string kind) =>
        ByKind.GetValueOrDefault((apiVersion, kind));

    /// <summary>The stored version of the kind of a key.</summary>
    public ResourceDefinition? FindByStorageName(string name) => ByStorageName.GetValueOrDefault(name);

    public ResourceRegistry With(IEnumerable<ResourceDefinition> more) => new([.. definitions, .. more]);
}
