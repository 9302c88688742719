using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Registry;

namespace Orchestrator.ApiMachinery.Discovery;

/// <summary>The responses with which clients find out what is served.</summary>
public static class DiscoveryDocuments
{
    /// <param name="path"><c>/api</c>, <c>/api/v1</c>, <c>/apis</c>, <c>/apis/GROUP</c> or <c>/apis/GROUP/VERSION</c>.</param>
    /// <param name="aggregatedVersion">
    /// <c>v2</c> or <c>v2beta1</c> if the client accepts that APIGroupDiscoveryList, which only <c>/api</c> and <c>/apis</c> have.
    /// </param>
    /// <returns>Null if nothing is served at the path.</returns>
    public static JsonObject? Find(ResourceRegistry registry, string path, string? aggregatedVersion)
    {
        var groups = registry.All.GroupBy(each => each.Group).ToList();
        var (core, named) = (groups.Where(each => each.Key.Length == 0), groups.Where(each => each.Key.Length > 0));
        return path.Trim('/').Split('/') switch
        {
            ["api"] when aggregatedVersion is "v2" or "v2beta1" => Aggregated(core, aggregatedVersion),
            ["apis"] when aggregatedVersion is "v2" or "v2beta1" => Aggregated(named, aggregatedVersion),
            ["api"] => new()
            {
                ["kind"] = "APIVersions",
                ["versions"] = Texts(core.SelectMany(group => group.Select(each => each.Version)).Distinct()),
                ["serverAddressByClientCIDRs"] = new JsonArray(),
            },
            ["apis"] => Document("APIGroupList", new() { ["groups"] = new JsonArray([.. named.Select(Group)]) }),
            ["apis", var name] when named.FirstOrDefault(each => each.Key == name) is { } group => Document(
                "APIGroup",
                Group(group)
            ),
            ["api", var version] => ResourceList(registry, version),
            ["apis", var group, var version] => ResourceList(registry, $"{group}/{version}"),
            _ => null,
        };
    }

    static JsonObject Group(IGrouping<string, ResourceDefinition> group)
    {
        return new()
        {
            ["name"] = group.Key,
            ["versions"] = new JsonArray([.. group.DistinctBy(each => each.Version).Select(Version)]),
            ["preferredVersion"] = Version(group.First()),
        };

        static JsonObject Version(ResourceDefinition resource) =>
            new() { ["groupVersion"] = resource.ApiVersion, ["version"] = resource.Version };
    }

    static JsonObject? ResourceList(ResourceRegistry registry, string apiVersion)
    {
        var entries = new List<JsonObject>();
        foreach (var resource in registry.All.Where(each => each.ApiVersion == apiVersion))
        {
            entries.Add(
                WithAliases(
                    resource,
                    Entry(resource, resource.Plural, resource.Singular, resource.Kind, resource.Verbs)
                )
            );
            foreach (var subresource in resource.Subresources)
            {
                var entry = Entry(
                    resource,
                    $"{resource.Plural}/{subresource.Name}",
                    "",
                    subresource.Kind,
                    subresource.Verbs
                );
                if (subresource.ApiVersion != apiVersion)
                    (entry["group"], entry["version"]) = Split(subresource.ApiVersion);
                entries.Add(entry);
            }
        }

        return entries.Count == 0
            ? null
            : Document(
                "APIResourceList",
                new() { ["groupVersion"] = apiVersion, ["resources"] = new JsonArray([.. entries]) }
            );

        static JsonObject Entry(
            ResourceDefinition resource,
            string name,
            string singular,
            string kind,
            IReadOnlyList<string> verbs
        ) =>
            new()
            {
                ["name"] = name,
                ["singularName"] = singular,
                ["namespaced"] = resource.Namespaced,
                ["kind"] = kind,
                ["verbs"] = Texts(verbs),
            };
    }

    static JsonObject Aggregated(IEnumerable<IGrouping<string, ResourceDefinition>> groups, string version)
    {
        var items = groups.Select(group => new JsonObject
        {
            ["metadata"] = group.Key.Length == 0 ? new JsonObject() : new JsonObject { ["name"] = group.Key },
            ["versions"] = new JsonArray([.. group.GroupBy(each => each.Version).Select(AggregatedVersion)]),
        });
        return new()
        {
            ["kind"] = "APIGroupDiscoveryList",
            ["apiVersion"] = $"apidiscovery.k8s.io/{version}",
            ["metadata"] = new JsonObject(),
            ["items"] = new JsonArray([.. items]),
        };
    }

    static JsonObject AggregatedVersion(IGrouping<string, ResourceDefinition> version) =>
        new()
        {
            ["version"] = version.Key,
            ["resources"] = new JsonArray([.. version.Select(AggregatedResource)]),
            ["freshness"] = "Current",
        };

    static JsonObject AggregatedResource(ResourceDefinition resource)
    {
        var entry = new JsonObject
        {
            ["resource"] = resource.Plural,
            ["responseKind"] = ResponseKind(resource.ApiVersion, resource.Kind),
            ["scope"] = resource.Namespaced ? "Namespaced" : "Cluster",
            ["singularResource"] = resource.Singular,
            ["verbs"] = Texts(resource.Verbs),
        };
        var subresources = resource.Subresources.Select(each => new JsonObject
        {
            ["subresource"] = each.Name,
            ["responseKind"] = ResponseKind(each.ApiVersion, each.Kind),
            ["verbs"] = Texts(each.Verbs),
        });
        if (resource.Subresources.Count > 0)
            entry["subresources"] = new JsonArray([.. subresources]);
        return WithAliases(resource, entry);
    }

    static JsonObject ResponseKind(string apiVersion, string kind)
    {
        var (group, version) = Split(apiVersion);
        return new()
        {
            ["group"] = group,
            ["version"] = version,
            ["kind"] = kind,
        };
    }

    static JsonObject WithAliases(ResourceDefinition resource, JsonObject entry)
    {
        if (resource.ShortNames.Count > 0)
            entry["shortNames"] = Texts(resource.ShortNames);
        if (resource.Categories.Count > 0)
            entry["categories"] = Texts(resource.Categories);
        return entry;
    }

    static JsonObject Document(string kind, JsonObject fields)
    {
        fields.Insert(0, "kind", kind);
        fields.Insert(1, "apiVersion", "v1");
        return fields;
    }

    static (string Group, string Version) Split(string apiVersion) =>
        apiVersion.Split('/') is [var group, var version] ? (group, version) : ("", apiVersion);

    static JsonArray Texts(IEnumerable<string> texts) => new([.. texts.Select(each => JsonValue.Create(each))]);
}
