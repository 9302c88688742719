namespace Orchestrator.ApiMachinery.Registry;

/// <summary>Finds kinds by the names that people type, for <c>orch</c> and the gRPC API.</summary>
public static class KindLookup
{
    /// <summary>The kinds whose objects are stored, each in its stored version.</summary>
    public static IEnumerable<ResourceDefinition> Stored(this ResourceRegistry registry) =>
        registry
            .All.Where(kind => kind.Verbs.Contains("get"))
            .Select(registry.StoredVersionOf)
            .OfType<ResourceDefinition>()
            .Distinct();

    /// <summary>Whether the word is a released name of EndpointSlices. Kubernetes means Endpoints by it.</summary>
    public static bool IsEndpointSliceAlias(string word) => Same(word, "endpoints") || Same(word, "ep");

    /// <summary>
    /// The stored kind of a plural, singular or short name in any case, which may be followed by <c>.GROUP</c> or
    /// <c>.VERSION.GROUP</c>; null if there is none.
    /// </summary>
    public static ResourceDefinition? FindByWord(this ResourceRegistry registry, string word)
    {
        var parts = (IsEndpointSliceAlias(word) ? "endpointslices" : word).Split('.', 2);
        var found = registry.All.FirstOrDefault(kind =>
            IsNamed(kind, parts[0])
            && (parts is not [_, var qualifier] || IsIn(kind, qualifier))
            && kind.Verbs.Contains("get")
        );
        // A word keeps its built-in meaning when another group defines a kind of the same name.
        if (registry != registry.BuiltIn && registry.BuiltIn.FindByWord(word) is { } own)
            found = registry.FindByKind(own.ApiVersion, own.Kind) ?? found;
        return found is null ? null : registry.StoredVersionOf(found);
    }

    static ResourceDefinition? StoredVersionOf(this ResourceRegistry registry, ResourceDefinition kind) =>
        kind.StoredAs is { } version
            ? registry.FindByKind(version, kind.Kind) ?? registry.FindByStorageName(kind.StorageName)
            : kind;

    static bool IsNamed(ResourceDefinition kind, string name) =>
        Same(kind.Plural, name)
        || Same(kind.Kind, name)
        || Same(kind.Singular, name)
        || kind.ShortNames.Any(each => Same(each, name));

    static bool IsIn(ResourceDefinition kind, string qualifier) =>
        Same(qualifier, kind.Group)
        || Same(qualifier, $"{kind.Version}.{kind.Group}")
        || (kind.Group.Length == 0 && Same(qualifier, kind.Version));

    static bool Same(string left, string right) => left.Equals(right, StringComparison.OrdinalIgnoreCase);
}
