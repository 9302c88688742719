using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Discovery;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiServer.Aggregation;

/// <summary>Discovery of this server's groups together with those of extension servers.</summary>
sealed class MergedDiscovery(ExtensionServers servers, TimeProvider clock)
{
    /// <summary>After this long, a request starts a refresh of an extension server's resources, but does not wait for it.</summary>
    static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(10);

    readonly ConditionalWeakTable<ApiService, Fetch> _fetches = [];

    /// <param name="path"><c>/apis</c> or <c>/apis/GROUP</c>.</param>
    public async Task<JsonObject?> FindAsync(
        ResourceRegistry registry,
        List<ApiService> remote,
        string path,
        string? aggregated
    )
    {
        // One nameless kind for each remote version puts it in its place in the document.
        var placeholders = remote
            .OrderByDescending(each =>
                remote.Where(other => other.Group == each.Group).Max(other => other.GroupPriority)
            )
            .ThenByDescending(each => each.VersionPriority)
            .ThenBy(each => each.Version, VersionPriority.Order)
            .Select(each => new ResourceDefinition(each.Group, each.Version, "", "", Namespaced: false)
            {
                LoadSchema = () => ApiMachinery.Schemas.Schema.Any,
            });
        var document = DiscoveryDocuments.Find(
            new ResourceRegistry([.. registry.All, .. placeholders]),
            path,
            aggregated
        );
        if (document?["items"] is not JsonArray groups)
            return document;
        foreach (var (service, (resources, failure)) in remote.Zip(await Task.WhenAll(remote.Select(ResourcesAsync))))
        {
            var versions = groups
                .First(each => (string?)each?["metadata"]?["name"] == service.Group)
                ?["versions"]?.AsArray();
            var version = versions?.First(each => (string?)each?["version"] == service.Version);
            version?["resources"] = new JsonArray([
                .. resources.GroupBy(each => each.Name?.Split('/')[0]).Select(each => Entry(service, each)),
            ]);
            version?["freshness"] = failure is null ? "Current" : "Stale";
        }

        return document;
    }

    Task<(RemoteResource[], string?)> ResourcesAsync(ApiService service)
    {
        if (!service.IsAvailable)
            return Task.FromResult<(RemoteResource[], string?)>(([], "unavailable"));
        lock (_fetches)
        {
            if (!_fetches.TryGetValue(service, out var fetch) || clock.GetElapsedTime(fetch.Started) > MaxAge)
            {
                var previous = fetch?.Latest is { IsCompletedSuccessfully: true, Result: (_, null) } good ? good : null;
                _fetches.AddOrUpdate(
                    service,
                    fetch = new Fetch(
                        clock.GetTimestamp(),
                        servers.DiscoverAsync(service, CancellationToken.None),
                        previous
                    )
                );
            }

            return fetch.Latest.IsCompleted ? fetch.Latest : fetch.Previous ?? fetch.Latest;
        }
    }

    static JsonObject Entry(ApiService service, IGrouping<string?, RemoteResource> entries)
    {
        // Custom metrics are subresources of resources that are not listed.
        var parent = entries.FirstOrDefault(each => each.Name == entries.Key);
        return new JsonObject
        {
            ["resource"] = entries.Key,
            ["responseKind"] = parent is null ? new JsonObject() : KindOf(parent),
            ["scope"] = entries.First().Namespaced ? "Namespaced" : "Cluster",
            ["singularResource"] = parent?.SingularName ?? "",
            ["verbs"] = (parent?.Verbs ?? []).ToJsonStrings(),
            ["shortNames"] = (parent?.ShortNames ?? []).ToJsonStrings(),
            ["categories"] = (parent?.Categories ?? []).ToJsonStrings(),
            ["subresources"] = new JsonArray([.. entries.Where(each => each.Name != entries.Key).Select(Subresource)]),
        };

        JsonObject Subresource(RemoteResource each) =>
            new()
            {
                ["subresource"] = each.Name?.Split('/', 2)[1],
                ["responseKind"] = KindOf(each),
                ["verbs"] = (each.Verbs ?? []).ToJsonStrings(),
            };

        JsonObject KindOf(RemoteResource each) =>
            new()
            {
                ["group"] = each.Group ?? service.Group,
                ["version"] = each.Version ?? service.Version,
                ["kind"] = each.Kind,
            };
    }

    sealed record Fetch(
        long Started,
        Task<(RemoteResource[], string?)> Latest,
        Task<(RemoteResource[], string?)>? Previous
    );
}
