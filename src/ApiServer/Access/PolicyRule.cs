using System.Text.Json;
using Orchestrator.Reconcile;

namespace Orchestrator.ApiServer.Access;

/// <summary>One rule of a Role or ClusterRole.</summary>
sealed record PolicyRule(string[] Verbs, string[] Groups, string[] Resources, string[] Names, string[] Paths)
{
    const string Any = "*";

    public static PolicyRule Read(JsonElement rule) =>
        new(
            rule.Texts("verbs"),
            rule.Texts("apiGroups"),
            rule.Texts("resources"),
            rule.Texts("resourceNames"),
            rule.Texts("nonResourceURLs")
        );

    public bool Allows(RequestAttributes access) =>
        Has(Verbs, access.Verb)
        && (
            access.Path is { } path
                ? Paths.Any(each =>
                    each == path || (each.EndsWith('*') && path.StartsWith(each.TrimEnd('*'), StringComparison.Ordinal))
                )
                : Has(Groups, access.Group)
                    && (
                        Has(Resources, access.FullResource)
                        || (access.Subresource.Length > 0 && Resources.Contains($"*/{access.Subresource}"))
                    )
                    && (Names.Length == 0 || Names.Contains(access.Name))
        );

    /// <summary>How many single permissions it grants. A double, because the product can exceed a long.</summary>
    public double Size =>
        Verbs.Length * (((double)Groups.Length * Resources.Length * Math.Max(1, Names.Length)) + Paths.Length);

    /// <summary>The single permissions of this rule that none of these rules grants.</summary>
    public IEnumerable<RequestAttributes> NotCoveredBy(IReadOnlyList<PolicyRule> held)
    {
        // A rule for some names covers no rule for all names, even if the empty name is among them.
        var candidates = held.Where(rule => Names.Length > 0 || rule.Names.Length == 0).ToList();
        var onResources =
            from verb in Verbs
            from apiGroup in Groups
            from parts in Resources.Select(resource => resource.Split('/', 2))
            from name in Names.DefaultIfEmpty("")
            select new RequestAttributes(verb, apiGroup, parts[0], "", name, parts.ElementAtOrDefault(1) ?? "");
        var onPaths = Verbs.SelectMany(verb => Paths.Select(path => RequestAttributes.ForPath(verb, path)));
        return (Size > Verbs.Length * (double)Paths.Length ? onResources : [])
            .Concat(onPaths)
            .Where(each => !candidates.Exists(rule => rule.Allows(each)));
    }

    static bool Has(string[] values, string value) => values.Contains(value) || values.Contains(Any);
}
