using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orchestrator.Oci;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.Registry;

/// <summary>The copies of blobs on all servers. A server gets one only by fetching and verifying it itself.</summary>
sealed partial class BlobReplicas(
    ClusterStore store,
    BlobFiles files,
    RegistryPeers peers,
    IHostApplicationLifetime lifetime,
    ILogger<BlobReplicas> log
)
{
    /// <summary>No repository's name starts with an underscore.</summary>
    public const string PathPrefix = "/v2/_replicas/";

    /// <summary>A server that copies more slowly than this does not count for a push.</summary>
    const int MinBytesPerSecond = 1 << 20;

    /// <summary>Hashing more before a response would make its client time out. The daily scrub covers these.</summary>
    const long MaxVerifiedOnRead = 1L << 30;

    /// <summary>A server that has just joined, restarted or stalled can't copy at the first request.</summary>
    static readonly TimeSpan[] RetryDelays =
    [
        TimeSpan.FromMilliseconds(200),
        TimeSpan.FromSeconds(1),
        TimeSpan.FromSeconds(2),
    ];

    readonly ConcurrentDictionary<ContentDigest, Lazy<Task>> _fetching = new();

    /// <summary>
    /// Returns when a majority of the voting servers has flushed a blob. The others go on copying it.
    /// </summary>
    /// <exception cref="RegistryException">Too few of them can store it.</exception>
    public async Task ReplicateAsync(ContentDigest digest, long size, CancellationToken token)
    {
        await FetchAsync(digest, size, null).WaitAsync(token);
        var voters = store.Members;
        var (copies, majority) = (voters.Contains(store.Self) ? 1 : 0, (voters.Count / 2) + 1);
        if (copies >= majority)
            return;
        List<string> failures = [];
        using CancellationTokenSource retries = new();
        var asked = peers
            .Others()
            .Where(server => server.Votes(store))
            .Select(server => AskAsync(server, digest, size, retries.Token));
        try
        {
            await foreach (var done in Task.WhenEach(asked).WithCancellation(token))
            {
                if (await done is { } failure)
                    failures.Add(failure);
                else if (++copies == majority)
                    return;
            }
        }
        finally
        {
            await retries.CancelAsync(); // BlobSync brings the rest up to date
        }

        throw RegistryException.Retry(
            $"blob {digest} is on {copies} of {voters.Count} servers, and {majority} are needed: "
                + string.Join("; ", failures)
        );
    }

    /// <summary>Copies a blob from another server unless it is here. Concurrent calls share one transfer.</summary>
    /// <param name="source">The server to try first.</param>
    /// <exception cref="RegistryException">No server has it, or the disk is too full.</exception>
    public async Task FetchAsync(ContentDigest digest, long size, string? source)
    {
        // Checked again after a shared transfer: a sweep may have removed its file before this caller's entry existed.
        while (!files.Claim(digest, size))
        {
            var fetch = _fetching.GetOrAdd(digest, _ => new(() => CopyAsync(digest, size, source)));
            try
            {
                await fetch.Value;
            }
            finally
            {
                _fetching.TryRemove(KeyValuePair.Create(digest, fetch));
            }
        }
    }

    /// <summary>This server's copy; null if it has none, or had a damaged one. Verified on its first read.</summary>
    /// <param name="verify">Whether to verify it in any case.</param>
    public async Task<FileStream?> OpenLocalAsync(ContentDigest digest, long size, bool verify, CancellationToken token)
    {
        var file = files.Open(digest, size);
        if (file is null || !(verify || (size <= MaxVerifiedOnRead && !files.IsVerified(digest, file))))
            return file;
        var isIntact = false;
        try
        {
            isIntact = await files.VerifyAsync(digest, file, token);
            if (!isIntact)
                Damaged(digest);
            return isIntact ? file : null;
        }
        finally
        {
            if (!isIntact)
                await file.DisposeAsync();
        }
    }

    /// <summary>A blob from an offset on, from this server's disk or else through another server.</summary>
    /// <exception cref="RegistryException">No server in reach has it.</exception>
    public async Task<Stream> OpenAsync(ContentEntry entry, long offset, CancellationToken token)
    {
        if (await OpenLocalAsync(entry.Digest, entry.Size, verify: false, token) is { } file)
        {
            file.Position = offset;
            return file;
        }

        _ = RepairAsync(entry);
        List<string> failures = [];
        foreach (var server in Shuffled())
        {
            var response = await TryRequestAsync(
                server,
                HttpMethod.Get,
                entry.Digest,
                entry.Size,
                offset,
                failures,
                token
            );
            if (response is not null)
                return await response.Content.ReadAsStreamAsync(token); // disposing it ends the response
        }

        throw Lost(entry.Digest, failures);
    }

    /// <exception cref="RegistryException">No server in reach has it.</exception>
    public async Task<byte[]> ReadAsync(ContentEntry entry, CancellationToken token)
    {
        var content = new byte[entry.Size];
        await using var stream = await OpenAsync(entry, 0, token);
        await stream.ReadExactlyAsync(content, token);
        return content;
    }

    /// <summary>A damaged local copy does not count, or a push would skip the blob that repairs it.</summary>
    public async Task<bool> ExistsAsync(ContentEntry entry, CancellationToken token)
    {
        await using var file = await OpenLocalAsync(entry.Digest, entry.Size, verify: false, token);
        return file is not null || await AnyHasAsync(Shuffled(), entry, token);
    }

    /// <summary>The blobs that would be lost with a server, because it has the only copy.</summary>
    public async Task<int> CountOnlyOnAsync(ServerInfo leaving, RegistryIndex index, CancellationToken token)
    {
        var staying = peers.Others().Where(server => server.Name != leaving.Name).ToList();
        var count = 0;
        foreach (var entry in index.ReplicatedFiles().Where(each => !files.Has(each.Digest, each.Size)))
        {
            if (await AnyHasAsync(staying, entry, token))
                continue;
            // Waiting can't help if the server is dead, and that is why most are removed.
            if (!await AnyHasAsync([leaving], entry, token))
                break;
            count++;
        }

        return count;
    }

    async Task<bool> AnyHasAsync(IEnumerable<ServerInfo> servers, ContentEntry entry, CancellationToken token)
    {
        foreach (var server in servers)
        {
            using var response = await TryRequestAsync(server, HttpMethod.Head, entry.Digest, entry.Size, 0, [], token);
            if (response is not null)
                return true;
        }

        return false;
    }

    async Task RepairAsync(ContentEntry entry)
    {
        try
        {
            await FetchAsync(entry.Digest, entry.Size, null);
        }
        catch (Exception failure) when (failure is RegistryException or IOException or OperationCanceledException)
        {
            // BlobSync retries it, and logs why it fails.
        }
    }

    async Task CopyAsync(ContentDigest digest, long size, string? source)
    {
        var token = lifetime.ApplicationStopping;
        await files.EnsureRoomAsync(size, token);
        // A server that has just joined may not have applied the source's record yet.
        if (source is not null && peers.Others().All(server => server.Name != source))
            await store.ReadAsync(token);
        (List<string> failures, List<string> misses) = ([], []);
        foreach (var server in Shuffled().OrderByDescending(server => server.Name == source))
        {
            using var response = await TryRequestAsync(server, HttpMethod.Get, digest, size, 0, misses, token);
            if (response is null)
                continue;
            using var incoming = new IncomingBlob(files);
            try
            {
                await incoming.AppendAsync(await response.Content.ReadAsStreamAsync(token), CheckLength, token);
                CheckLength(incoming.Length < size ? long.MaxValue : size);
                await incoming.FinishAsync(digest, token);
                files.Add(digest, incoming.Path);
                return;
            }
            catch (Exception failure)
                when (failure is IOException or RegistryException or OperationCanceledException
                    && !token.IsCancellationRequested
                )
            {
                failures.Add($"from server {server.Name}: {failure.Message}");
            }
        }

        throw failures.Count == 0
            ? Lost(digest, misses)
            : RegistryException.Retry($"copying blob {digest} failed {string.Join("; ", failures)}");

        void CheckLength(long length)
        {
            if (length > size)
                throw new IOException($"it does not have {size} bytes");
        }
    }

    /// <summary>Null if the server is unreachable or lacks the blob.</summary>
    /// <param name="failures">Gets the reason.</param>
    async Task<HttpResponseMessage?> TryRequestAsync(
        ServerInfo server,
        HttpMethod method,
        ContentDigest digest,
        long size,
        long offset,
        List<string> failures,
        CancellationToken token
    )
    {
        using HttpRequestMessage request = new(method, UrlOf(server, digest, size));
        request.Headers.Range = offset > 0 ? new RangeHeaderValue(offset, null) : null;
        try
        {
            var response = await peers.SendAsync(request, RegistryPeers.ResponseTimeout, token);
            if (response.IsSuccessStatusCode)
                return response;
            failures.Add($"server {server.Name}: {response.ReasonPhrase}");
            response.Dispose();
        }
        catch (HttpRequestException failure)
        {
            failures.Add($"server {server.Name}: {failure.Message}");
        }

        return null;
    }

    /// <returns>Null when the server has the blob, else why not.</returns>
    async Task<string?> AskAsync(ServerInfo server, ContentDigest digest, long size, CancellationToken retries)
    {
        for (var attempt = 0; ; attempt++)
        {
            var (failure, isTransient) = await AskOnceAsync(server, digest, size);
            if (!isTransient || attempt == RetryDelays.Length)
                return failure;
            await Task.Delay(RetryDelays[attempt], retries).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (retries.IsCancellationRequested)
                return failure;
        }
    }

    async Task<(string? Failure, bool IsTransient)> AskOnceAsync(ServerInfo server, ContentDigest digest, long size)
    {
        var url = $"{UrlOf(server, digest, size)}&source={Uri.EscapeDataString(peers.Self)}";
        using HttpRequestMessage request = new(HttpMethod.Post, url);
        var timeout = TimeSpan.FromSeconds(30 + (size / MinBytesPerSecond));
        var started = Stopwatch.GetTimestamp();
        try
        {
            using var response = await peers.SendAsync(request, timeout, lifetime.ApplicationStopping);
            if (response.IsSuccessStatusCode)
                return (null, false);
            var body = await response.Content.ReadAsStringAsync(lifetime.ApplicationStopping);
            var why = body.StartsWith('{') ? JsonNode.Parse(body)?["errors"]?[0]?["message"] : null;
            return (
                $"server {server.Name}: {why ?? response.ReasonPhrase}",
                response.StatusCode == HttpStatusCode.ServiceUnavailable
            );
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            // A request that timed out has used up the push's time.
            return (
                $"server {server.Name}: {failure.Message}",
                failure is HttpRequestException && Stopwatch.GetElapsedTime(started) < timeout
            );
        }
    }

    IEnumerable<ServerInfo> Shuffled() => peers.Others().Shuffle();

    static string UrlOf(ServerInfo server, ContentDigest digest, long size) =>
        $"{server.Api}{PathPrefix}{digest}?size={size}";

    static RegistryException Lost(ContentDigest digest, List<string> failures) =>
        RegistryException.Retry(
            $"no reachable server has blob {digest}{(failures.Count > 0 ? $" ({string.Join("; ", failures)})" : "")}; "
                + "bring the other servers back, or push the image again"
        );

    [LoggerMessage(
        EventIds.BlobDamaged,
        LogLevel.Error,
        "Blob {Digest} was damaged on this server's disk, and will be copied from another server"
    )]
    partial void Damaged(ContentDigest digest);
}
