namespace Orchestrator.ApiMachinery.Registry;

/// <summary>The kinds that are served. Immutable: a request uses one registry throughout, and a change makes another.</summary>
public sealed class ResourceRegistry(IReadOnlyList<ResourceDefinition> definitions)
{
    // Each index is built on first use, so that a command which only needs names starts fast.
    Dictionary<(string, string), ResourceDefinition> ByPlural =>
        field ??= definitions.ToDictionary(each => (each.ApiVersion, each.Plural));

    Dictionary<(string, string), ResourceDefinition> ByKind =>
        field ??= definitions.ToDictionary(each => (each.ApiVersion, each.Kind));

    Dictionary<string, ResourceDefinition> ByStorageName =>
        field ??= definitions
            .Where(each => each.StoredAs is null && each.Verbs.Contains("get"))
            .ToDictionary(each => each.StorageName, StringComparer.Ordinal);

    /// <summary>In the order of discovery: a group's preferred version comes first.</summary>
    public IReadOnlyList<ResourceDefinition> All => definitions;

    public ResourceDefinition? FindByPlural(string apiVersion, string plural) =>
        ByPlural.GetValueOrDefault((apiVersion, plural));

    public ResourceDefinition? FindByKind(string apiVersion, string kind) =>
        ByKind.GetValueOrDefault((apiVersion, kind));

    /// <summary>The stored version of the kind of a key.</summary>
    public ResourceDefinition? FindByStorageName(string name) => ByStorageName.GetValueOrDefault(name);

    public ResourceRegistry With(IEnumerable<ResourceDefinition> more) => new([.. definitions, .. more]);
}
