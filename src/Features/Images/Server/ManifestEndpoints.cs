using Microsoft.AspNetCore.Http;
using Orchestrator.Oci;
using Orchestrator.Store;

namespace Orchestrator.Registry;

/// <summary>Pulling, pushing and deleting manifests and tags.</summary>
sealed class ManifestEndpoints(ClusterStore store, RegistryLog log, BlobReplicas replicas, ClusterRegistry registry)
{
    /// <summary>Of one push with `?tag=`.</summary>
    const int MaxTags = 100;

    public async Task GetAsync(RegistryRequest request)
    {
        var (repository, reference) = (request.Repository, request.Route.Name);
        // A digest's content never changes, so nodes need no leader for it.
        var manifest = (
            DigestIn(reference) is not null && request.IsMachine
                ? new RegistryIndex(store.Current).Resolve(repository, reference)
                : null
        ) ?? (await log.ReadAsync(request.Token)).Resolve(repository, reference);
        // A push skips a manifest that HEAD finds, so one that lacks a part on all servers is reported as missing.
        if (
            manifest is null
            || !(request.IsMachine || RegistryAccess.Pullable(store.Current, request.Caller).Shows(manifest))
            || (request is { IsHead: true, IsMachine: false } && !await IsWholeAsync(manifest, request.Token))
        )
            throw RegistryException.ManifestUnknown(repository, reference);
        var isCached = request.Http.Request.Headers.IfNoneMatch == $"\"{manifest.Digest}\"";
        var content = request.IsHead || isCached ? null : await replicas.ReadAsync(manifest, request.Token);
        request.Describe(manifest.Digest);
        if (isCached)
            request.Response.StatusCode = StatusCodes.Status304NotModified;
        else if (content is null)
            (request.Response.ContentType, request.Response.ContentLength) = (manifest.MediaType, manifest.Size);
        else
            await request.WriteAsync(manifest.MediaType, content);
    }

    public async Task PutAsync(RegistryRequest request)
    {
        var named = DigestIn(request.Route.Name);
        string[] tags = named is null ? [request.Route.Name] : [.. request.Http.Request.Query["tag"].OfType<string>()];
        if (tags.Length > MaxTags)
            throw new RegistryException(414, "UNSUPPORTED", $"one push sets at most {MaxTags} tags");
        var content = await ReadBodyAsync(request);
        var digest = named ?? Digest.Of(content);
        var contentType = request.Http.Request.ContentType?.Split(';')[0].Trim();
        var outline = await registry.PutManifestAsync(
            request.Repository,
            tags,
            digest,
            content,
            contentType,
            request.Token
        );
        request.Created("manifests", digest);
        if (outline.Subject is not null)
            request.Response.Headers["OCI-Subject"] = outline.Subject.ToString();
        if (named is not null && tags.Length > 0)
            request.Response.Headers["OCI-Tag"] = tags;
    }

    public async Task DeleteAsync(RegistryRequest request)
    {
        var (repository, reference) = (request.Repository, request.Route.Name);
        var isTag = DigestIn(reference) is null;
        await log.RemoveAsync(
            transaction =>
            {
                if (
                    transaction.Index.Resolve(repository, reference) is not { } manifest
                    || !RegistryAccess.MayDelete(transaction.Index.State, request.Caller, manifest)
                )
                    throw RegistryException.ManifestUnknown(repository, reference);
                if (isTag)
                    transaction.MoveTag(repository, reference, null);
                else
                    transaction.RemoveManifest(manifest);
                return true;
            },
            request.Token
        );
        request.Response.StatusCode = StatusCodes.Status202Accepted;
    }

    async Task<bool> IsWholeAsync(ManifestEntry manifest, CancellationToken token)
    {
        foreach (var part in new RegistryIndex(store.Current).ContentOf(manifest))
            if (!await replicas.ExistsAsync(part, token))
                return false;
        return true;
    }

    /// <summary>Null for a tag.</summary>
    static ContentDigest? DigestIn(string reference) =>
        reference.Contains(':', StringComparison.Ordinal) ? RegistryRoute.DigestOf(reference) : null;

    static async Task<byte[]> ReadBodyAsync(RegistryRequest request)
    {
        var reader = request.Http.Request.BodyReader;
        using MemoryStream content = new();
        while (true)
        {
            var read = await reader.ReadAsync(request.Token);
            foreach (var segment in read.Buffer)
                content.Write(segment.Span);
            reader.AdvanceTo(read.Buffer.End);
            if (content.Length > ManifestOutline.MaxBytes)
                throw new RegistryException(
                    413,
                    "SIZE_INVALID",
                    $"a manifest has at most {ManifestOutline.MaxBytes} bytes"
                );
            if (read.IsCompleted)
                return content.ToArray();
        }
    }
}
