using System.Globalization;
using Microsoft.AspNetCore.Http;
using Orchestrator.Oci;
using Orchestrator.ServerCore.Peering;

namespace Orchestrator.Registry;

/// <summary>Pushing a blob: in one request, in chunks, or by mounting it from another repository.</summary>
sealed class UploadEndpoints(ClusterRegistry registry, UploadSessions sessions, BlobFiles files, RegistryPeers peers)
{
    static readonly string[] RelayedHeaders = ["Location", "Range", "Docker-Content-Digest", "Docker-Upload-UUID"];

    public async Task StartAsync(RegistryRequest request)
    {
        if (request.Query("digest-algorithm") is not (null or ContentDigest.Sha256 or ContentDigest.Sha512))
            throw new RegistryException(400, "DIGEST_INVALID", "digest-algorithm must be sha256 or sha512");
        if (
            ContentDigest.TryParse(request.Query("mount"), out var mounted)
            && await registry.MountAsync(
                request.Caller,
                request.Repository,
                mounted,
                request.Query("from"),
                request.Token
            )
        )
        {
            request.Created("blobs", mounted);
        }
        else if (request.Query("digest") is { } text)
        {
            var digest = RegistryRoute.DigestOf(text);
            registry.RequireWithinQuota(request.Http.Request.ContentLength ?? 0);
            await registry.PutBlobAsync(request.Repository, digest, request.Http.Request.Body, request.Token);
            request.Created("blobs", digest);
        }
        else
        {
            Describe(request, sessions.Start(request.Repository));
            request.Response.StatusCode = StatusCodes.Status202Accepted;
        }
    }

    public async Task ContinueAsync(RegistryRequest request)
    {
        var owner = UploadSessions.ServerOf(request.Route.Name);
        if (!request.IsMachine && peers.Others().Find(server => server.Name == owner) is { } other)
        {
            await RelayAsync(request, other);
            return;
        }

        var session = sessions.Find(request.Repository, request.Route.Name)
            ?? throw new RegistryException(
                404,
                "BLOB_UPLOAD_UNKNOWN",
                "the upload has ended or expired; start it again"
            );
        var method = request.Http.Request.Method;
        if (method is "GET" or "HEAD")
        {
            Describe(request, session);
            request.Response.StatusCode = StatusCodes.Status204NoContent;
            return;
        }

        if (!session.TryEnter())
            throw OutOfOrder(request, session, "another request is writing to this upload");
        try
        {
            await (
                method == "PATCH" ? PatchAsync(request, session)
                : method == "PUT" ? FinishAsync(request, session)
                : CancelAsync(request, session)
            );
        }
        catch (RegistryException full) when (full.Code is 413 or 507)
        {
            sessions.End(session);
            throw;
        }
        finally
        {
            sessions.Release(session);
        }
    }

    async Task PatchAsync(RegistryRequest request, UploadSession session)
    {
        await AppendAsync(request, session);
        Describe(request, session);
        request.Response.StatusCode = StatusCodes.Status202Accepted;
    }

    async Task FinishAsync(RegistryRequest request, UploadSession session)
    {
        var digest = RegistryRoute.DigestOf(request.Query("digest"));
        await AppendAsync(request, session);
        try
        {
            await session.Blob.FinishAsync(digest, request.Token);
            await registry.PutBlobAsync(request.Repository, digest, session.Blob.Path, request.Token);
        }
        finally
        {
            sessions.End(session);
        }

        request.Created("blobs", digest);
    }

    Task CancelAsync(RegistryRequest request, UploadSession session)
    {
        sessions.End(session);
        request.Response.StatusCode = StatusCodes.Status204NoContent;
        return Task.CompletedTask;
    }

    async Task AppendAsync(RegistryRequest request, UploadSession session)
    {
        var (http, blob) = (request.Http.Request, session.Blob);
        if (http.Headers.ContentRange.ToString() is { Length: > 0 } range)
        {
            if (ChunkOf(range) is not var (first, length) || first != blob.Length)
                throw OutOfOrder(request, session, $"Content-Range must be FIRST-LAST, and begin at {blob.Length}");
            if (http.ContentLength is { } sent && sent != length)
                throw OutOfOrder(request, session, $"Content-Range spans {length} bytes, but {sent} are sent");
        }

        // Unfinished uploads together get as much room as the quota.
        registry.RequireWithinQuota(blob.Length + Math.Min(http.ContentLength ?? 0, long.MaxValue / 2));
        var others = sessions.TotalBytes - blob.Length;
        await blob.AppendAsync(
            http.Body,
            length =>
            {
                registry.RequireWithinQuota(length);
                if (others + length > files.QuotaBytes)
                    throw RegistryException.OverQuota(length, others, files.QuotaBytes);
            },
            request.Token
        );
    }

    /// <summary>The specification has no unit before the range, but some clients send HTTP's form.</summary>
    static (long First, long Length)? ChunkOf(string range) =>
        range.Split(' ', '=')[^1].Split('/')[0].Split('-') is [var from, var to]
        && long.TryParse(from, NumberStyles.None, CultureInfo.InvariantCulture, out var first)
        && long.TryParse(to, NumberStyles.None, CultureInfo.InvariantCulture, out var last)
        && first <= last
            ? (first, last - first + 1)
            : null;

    static RegistryException OutOfOrder(RegistryRequest request, UploadSession session, string why)
    {
        Describe(request, session);
        return new(416, "BLOB_UPLOAD_INVALID", why);
    }

    static void Describe(RegistryRequest request, UploadSession session)
    {
        var headers = request.Response.Headers;
        headers.Location = $"/v2/{session.Repository}/blobs/uploads/{session.Id}";
        headers.Range = $"0-{Math.Max(0, session.Blob.Length - 1)}";
        headers["Docker-Upload-UUID"] = session.Id;
    }

    /// <summary>Behind a load balancer, the requests of one upload reach different servers.</summary>
    async Task RelayAsync(RegistryRequest request, ServerInfo server)
    {
        var http = request.Http.Request;
        using HttpRequestMessage relayed = new(
            new HttpMethod(http.Method),
            $"{server.Api}{http.Path}{http.QueryString}"
        );
        if (http.Method is "PATCH" or "PUT")
        {
            relayed.Content = new StreamContent(http.Body) { Headers = { ContentLength = http.ContentLength } };
            if (http.Headers.ContentRange.ToString() is { Length: > 0 } range)
                relayed.Content.Headers.TryAddWithoutValidation(
                    "Content-Range",
                    ChunkOf(range) is var (first, length) ? $"{first}-{first + length - 1}" : "invalid"
                );
        }

        try
        {
            using var response = await peers.SendAsync(relayed, Timeout.InfiniteTimeSpan, request.Token);
            request.Response.StatusCode = (int)response.StatusCode;
            foreach (var name in RelayedHeaders)
                if (response.Headers.NonValidated.TryGetValues(name, out var values))
                    request.Response.Headers[name] = values.ToString();
            if (!response.IsSuccessStatusCode)
                await request.WriteAsync(
                    "application/json",
                    await response.Content.ReadAsByteArrayAsync(request.Token)
                );
        }
        catch (HttpRequestException failure)
        {
            throw RegistryException.Retry($"the upload is on server {server.Name}, which failed: {failure.Message}");
        }
    }
}
