using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiMachinery.CustomResources;

/// <summary>Adds the kinds of CustomResourceDefinitions to a registry.</summary>
public static class CustomRegistry
{
    /// <summary>The built-in kinds, and those of exactly these definitions.</summary>
    public static ResourceRegistry WithCrds(this ResourceRegistry registry, IEnumerable<Resource> crds)
    {
        var custom = NameClaim
            .Resolve(crds, registry)
            .Where(claim => claim.IsServed)
            .SelectMany(claim => claim.Definition.Versions.Select(version => version.ToResource(claim.Accepted)))
            .ToList();
        var replaced = custom.Select(each => each.GroupResource).ToHashSet();
        var own = registry.BuiltIn.All.ToLookup(each => registry.IsReserved(each.Group));
        var others = own[false]
            .Where(each => !replaced.Contains(each.GroupResource))
            .Concat(custom)
            .OrderBy(each => each.Group, StringComparer.Ordinal)
            .ThenBy(each => each.Version, VersionPriority.Order)
            .ThenBy(each => each.Plural, StringComparer.Ordinal);
        return new([.. own[true], .. others]) { BuiltIn = registry.BuiltIn };
    }

    /// <summary>The registry as it will be once these definitions are created or updated.</summary>
    public static ResourceRegistry WithPending(this ResourceRegistry registry, IReadOnlyList<Resource> crds) =>
        crds.Count == 0
            ? registry
            : registry.WithCrds(crds.UnionBy(registry.ServedCrds().Select(each => each.Resource), each => each.Name));

    public static IEnumerable<CustomDefinition> ServedCrds(this ResourceRegistry registry) =>
        registry.All.Select(each => each.Custom?.Definition).OfType<CustomDefinition>().Distinct();
}
