using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.Net.Http.Headers;
using Orchestrator.ApiServer.Access;
using Orchestrator.Oci;
using Orchestrator.Store;

namespace Orchestrator.Registry;

/// <summary>Pulling and deleting blobs, and the copies that servers ask each other for.</summary>
sealed class BlobEndpoints(
    ClusterStore store,
    RegistryLog log,
    BlobFiles files,
    BlobReplicas replicas,
    ClusterRegistry registry
)
{
    const int CopyBytes = 256 << 10;

    public async Task GetAsync(RegistryRequest request)
    {
        var (repository, digest) = (request.Repository, RegistryRoute.DigestOf(request.Route.Name));
        // A digest's content never changes, so nodes need no leader for it.
        var blob = (request.IsMachine ? new RegistryIndex(store.Current).Blob(repository, digest) : null)
            ?? (await log.ReadAsync(request.Token)).Blob(repository, digest);
        // Whoever pushes asks with HEAD which blobs to skip.
        var isPushing =
            request.IsHead && Authorization.Allows(store.Current, request.Caller, RegistryAccess.Push(repository));
        if (
            blob is null
            || !(request.IsMachine || RegistryAccess.Pullable(store.Current, request.Caller).Shows(blob))
            || (isPushing && !await registry.HasBlobAsync(repository, digest, request.Token))
        )
            throw RegistryException.BlobUnknown(repository, digest);
        await SendAsync(request, digest, blob.Size, offset => replicas.OpenAsync(blob, offset, request.Token));
    }

    public async Task DeleteAsync(RegistryRequest request)
    {
        var digest = RegistryRoute.DigestOf(request.Route.Name);
        await log.RemoveAsync(
            transaction =>
            {
                transaction.RemoveBlob(
                    transaction.Index.Blob(request.Repository, digest)
                        ?? throw RegistryException.BlobUnknown(request.Repository, digest)
                );
                return true;
            },
            request.Token
        );
        request.Response.StatusCode = StatusCodes.Status202Accepted;
    }

    public async Task GetReplicaAsync(RegistryRequest request)
    {
        var (digest, size) = (RegistryRoute.DigestOf(request.Route.Name), request.Number("size") ?? 0);
        await using var file = (
            request.IsHead
                ? files.Open(digest, size)
                : await replicas.OpenLocalAsync(digest, size, verify: false, request.Token)
        ) ?? throw new RegistryException(404, "BLOB_UNKNOWN", "this server has no copy");
        await SendAsync(request, digest, size, offset =>
        {
            file.Position = offset;
            return Task.FromResult<Stream>(file);
        });
    }

    public async Task AddReplicaAsync(RegistryRequest request)
    {
        var (digest, size) = (RegistryRoute.DigestOf(request.Route.Name), request.Number("size") ?? 0);
        await replicas.FetchAsync(digest, size, request.Query("source"));
        request.Response.StatusCode = StatusCodes.Status201Created;
    }

    static async Task SendAsync(RegistryRequest request, ContentDigest digest, long size, Func<long, Task<Stream>> open)
    {
        var response = request.Response;
        var range = request.IsHead ? null : RangeOf(request, digest, size);
        var (offset, length) = range ?? (0, size);
        await using var content = request.IsHead ? null : await open(offset);
        request.Describe(digest);
        response.Headers.AcceptRanges = "bytes";
        response.ContentType = "application/octet-stream";
        response.ContentLength = length;
        if (range is not null)
        {
            response.StatusCode = StatusCodes.Status206PartialContent;
            response.Headers.ContentRange = $"bytes {offset}-{offset + length - 1}/{size}";
        }

        if (content is not null)
            await StreamCopyOperation.CopyToAsync(content, response.Body, length, CopyBytes, request.Token);
    }

    /// <summary>Null for the whole blob, which is also the response to several ranges (RFC 9110, 14.2).</summary>
    static (long Offset, long Length)? RangeOf(RegistryRequest request, ContentDigest digest, long size)
    {
        var headers = request.Http.Request.Headers;
        var text = headers.Range.ToString();
        if (
            !text.StartsWith("bytes=", StringComparison.OrdinalIgnoreCase)
            || (headers.IfRange.Count > 0 && headers.IfRange != $"\"{digest}\"")
        )
            return null;
        if (RangeHeaderValue.TryParse(text, out var parsed))
        {
            if (parsed.Ranges.Count != 1)
                return null;
            var range = parsed.Ranges.Single();
            var (first, last) = range.From is { } from
                ? (from, Math.Min(range.To ?? long.MaxValue, size - 1))
                : (Math.Max(0, size - (range.To ?? 0)), size - 1);
            if (first <= last)
                return (first, last - first + 1);
        }

        request.Response.Headers.ContentRange = $"bytes */{size}";
        throw new RegistryException(416, "SIZE_INVALID", $"the range is not within the blob's {size} bytes");
    }
}
