using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Oci;

namespace Orchestrator.Registry;

/// <summary>Content discovery: repositories, tags and referrers, each sorted and in pages.</summary>
sealed class ListEndpoints(RegistryLog log, BlobReplicas replicas)
{
    /// <summary>A page of referrers is an index, which clients read up to 4 MiB.</summary>
    const int ReferrersPageBytes = 3 << 20;

    public async Task CatalogAsync(RegistryRequest request)
    {
        var index = await log.ReadAsync(request.Token);
        var visible = index.Manifests().Where(RegistryAccess.Listable(index.State, request.Caller).Shows);
        var repositories = Page(request, visible.Select(manifest => manifest.Repository).Distinct());
        await WriteAsync(request, "application/json", new() { ["repositories"] = repositories.ToJsonStrings() });
    }

    public async Task TagsAsync(RegistryRequest request)
    {
        var (index, name) = (await log.ReadAsync(request.Token), request.Repository);
        var visible = RegistryAccess.Pullable(index.State, request.Caller);
        if (!index.Manifests(name).Any(visible.Shows) && !index.Blobs(name).Any(visible.Shows))
            throw new RegistryException(404, "NAME_UNKNOWN", $"the cluster's registry has no repository {name}");
        var tags = Page(request, index.Tags(name).Where(visible.Shows).Select(tag => tag.Tag));
        await WriteAsync(request, "application/json", new() { ["name"] = name, ["tags"] = tags.ToJsonStrings() });
    }

    public async Task ReferrersAsync(RegistryRequest request)
    {
        var subject = RegistryRoute.DigestOf(request.Route.Name);
        // A media type has no spaces, but some clients leave its plus sign unescaped.
        var (type, last) = (request.Query("artifactType")?.Replace(' ', '+'), request.Query("last"));
        var index = await log.ReadAsync(request.Token);
        var referrers = index
            .Manifests(request.Repository)
            .Where(RegistryAccess.Pullable(index.State, request.Caller).Shows)
            .Where(each => each.Subject == subject && string.CompareOrdinal($"{each.Digest}", last) > 0);
        JsonArray descriptors = [];
        var bytes = 0;
        foreach (var referrer in referrers)
        {
            var outline = ManifestOutline.Parse(await replicas.ReadAsync(referrer, request.Token), referrer.MediaType);
            if (type is not null && outline.ArtifactType != type)
                continue;
            var descriptor = DescriptorOf(referrer, outline);
            bytes += descriptor.ToJsonString().Length;
            if (bytes > ReferrersPageBytes && descriptors.Count > 0)
            {
                LinkTo(request, $"last={last}{(type is null ? "" : $"&artifactType={Uri.EscapeDataString(type)}")}");
                break;
            }

            descriptors.Add((JsonNode)descriptor);
            last = $"{referrer.Digest}";
        }

        if (type is not null)
            request.Response.Headers["OCI-Filters-Applied"] = "artifactType";
        JsonObject list = new()
        {
            ["schemaVersion"] = 2,
            ["mediaType"] = MediaTypes.OciIndex,
            ["manifests"] = descriptors,
        };
        await WriteAsync(request, MediaTypes.OciIndex, list);
    }

    static Task WriteAsync(RegistryRequest request, string mediaType, JsonObject body) =>
        request.WriteAsync(mediaType, Encoding.UTF8.GetBytes(body.ToJsonString()));

    static JsonObject DescriptorOf(ManifestEntry referrer, ManifestOutline outline)
    {
        JsonObject descriptor = new()
        {
            ["mediaType"] = referrer.MediaType,
            ["digest"] = $"{referrer.Digest}",
            ["size"] = referrer.Size,
        };
        if (outline.ArtifactType is { Length: > 0 })
            descriptor["artifactType"] = outline.ArtifactType;
        if (outline.Annotations.Count > 0)
            descriptor["annotations"] = new JsonObject(
                outline.Annotations.Select(each => KeyValuePair.Create(each.Key, (JsonNode?)each.Value))
            );
        return descriptor;
    }

    static List<string> Page(RegistryRequest request, IEnumerable<string> sorted)
    {
        var last = request.Query("last");
        var rest = sorted.Where(name => string.CompareOrdinal(name, last) > 0).ToList();
        if (request.Number("n") is not { } count || count >= rest.Count)
            return rest;
        var page = rest[..(int)count];
        if (count > 0)
            LinkTo(request, $"n={count}&last={Uri.EscapeDataString(page[^1])}");
        return page;
    }

    static void LinkTo(RegistryRequest request, string query) =>
        request.Response.Headers.Link = $"<{request.Http.Request.Path}?{query}>; rel=\"next\"";
}
