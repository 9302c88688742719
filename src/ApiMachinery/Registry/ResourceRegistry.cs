using System.Collections.Frozen;

namespace Orchestrator.ApiMachinery.Registry;

/// <summary>The kinds that are served. Immutable: a request uses one registry throughout, and a change makes another.</summary>
public sealed class ResourceRegistry(IReadOnlyList<ResourceDefinition> definitions)
{
    readonly FrozenDictionary<(string, string), ResourceDefinition> _byPlural = definitions.ToFrozenDictionary(each =>
        (each.ApiVersion, each.Plural)
    );

    readonly FrozenDictionary<(string, string), ResourceDefinition> _byKind = definitions.ToFrozenDictionary(each =>
        (each.ApiVersion, each.Kind)
    );

    readonly FrozenDictionary<string, ResourceDefinition> _byStorageName = definitions
        .Where(each => each.StoredAs is null && each.Verbs.Contains("get"))
        .ToFrozenDictionary(each => each.StorageName, StringComparer.Ordinal);

    /// <summary>In the order of discovery: a group's preferred version comes first.</summary>
    public IReadOnlyList<ResourceDefinition> All => definitions;

    public ResourceDefinition? FindByPlural(string apiVersion, string plural) =>
        _byPlural.GetValueOrDefault((apiVersion, plural));

    public ResourceDefinition? FindByKind(string apiVersion, string kind) =>
        _byKind.GetValueOrDefault((apiVersion, kind));

    /// <summary>The stored version of the kind of a key.</summary>
    public ResourceDefinition? FindByStorageName(string name) => _byStorageName.GetValueOrDefault(name);

    public ResourceRegistry With(IEnumerable<ResourceDefinition> more) => new([.. definitions, .. more]);
}
