using System.IO.Pipelines;
using Google.Protobuf;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts;
using Orchestrator.Oci;
using Orchestrator.Registry;

namespace Orchestrator.ControlPlane.Builds;

/// <summary>
/// Stores a built image in the registry with the user's rights. The node sends only the blobs that are missing.
/// </summary>
sealed class BuildUpload(
    ClusterRegistry registry,
    ManifestArchitectures architectures,
    Caller user,
    NodeCall node,
    Func<BuildReply, Task> report,
    CancellationToken token
)
{
    /// <summary>Tags move last, so an image whose build is interrupted is absent.</summary>
    /// <param name="tags">By repository.</param>
    public async Task<Digest> RunAsync(byte[] manifest, ILookup<string, string> tags, BuildPlatforms platforms)
    {
        var blobs = ManifestOutline.Parse(manifest).Blobs.DistinctBy(blob => blob.Digest).ToList();
        foreach (var repository in tags.Select(each => each.Key))
        {
            var present = await Task.WhenAll(blobs.Select(blob => IsPresentAsync(repository, blob.Digest)));
            var missing = blobs.Where((_, index) => !present[index]).ToList();
            var bytes = missing.Sum(blob => (double)blob.Size);
            var text = $"Pushing {missing.Count} of {blobs.Count} blobs to {repository} ({bytes:N0} bytes)";
            if (missing.Count > 0)
                await report(new BuildReply { Step = text });
            await StoreAsync(repository, missing);
        }

        await node.FinishAsync(token); // the node cleans up meanwhile
        if (
            platforms.Current is { } wanted
            && await architectures.ReadAsync(tags.First().Key, manifest, token) is [var actual, ..] runsOn
            && !runsOn.Contains(wanted)
        )
            throw RpcErrors.Invalid($"the base image is for linux/{actual}; build or push it for linux/{wanted} too");
        var digest = Digest.Of(manifest);
        var images = platforms.All.Zip([.. platforms.Built, $"{digest}"]).ToList();
        var isPart = platforms.All.Count > 1;
        foreach (var repository in tags)
        {
            await registry.PutManifestAsync(repository.Key, isPart ? [] : [.. repository.Distinct()], manifest, token);
            if (isPart && images.Count == platforms.All.Count)
                digest = await registry.PutIndexAsync(repository.Key, [.. repository.Distinct()], images, token);
        }

        return digest;
    }

    async Task<bool> IsPresentAsync(string repository, ContentDigest digest) =>
        await registry.HasBlobAsync(repository, digest, token)
        || await registry.MountAsync(user, repository, digest, null, token);

    // One blob is flushed and replicated while the next arrives.
    async Task StoreAsync(string repository, List<ContentReference> blobs)
    {
        List<Task> storing = [];
        try
        {
            foreach (var blob in blobs.TakeWhile(_ => !storing.Exists(each => each.IsFaulted)))
            {
                registry.RequireWithinQuota(blob.Size);
                Pipe pipe = new(
                    new PipeOptions(
                        pauseWriterThreshold: 1 << 20,
                        resumeWriterThreshold: 1 << 19,
                        minimumSegmentSize: 64 << 10
                    )
                );
                storing.Add(PutAsync(repository, blob.Digest, pipe.Reader));
                if (!await ReceiveAsync(blob, pipe.Writer))
                    break;
            }
        }
        catch
        {
            // Their failures follow from this one.
            await Task.WhenAll(storing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        await Task.WhenAll(storing);
    }

    async Task PutAsync(string repository, ContentDigest digest, PipeReader content)
    {
        await using var stream = content.AsStream();
        await registry.PutBlobAsync(repository, digest, stream, token);
    }

    /// <returns>False if the registry has stopped reading.</returns>
    async Task<bool> ReceiveAsync(ContentReference blob, PipeWriter content)
    {
        try
        {
            await node.WriteAsync(new BuildRequest { SendBlob = $"{blob.Digest}" }.ToByteString(), token);
            for (var left = blob.Size; ; )
            {
                var reply = await node.ReceiveAsync(token) is { } data
                    ? BuildReply.Parser.ParseFrom(data)
                    : new BuildReply();
                if (reply.Blob is not { } chunk || (left -= chunk.Data.Length) < 0)
                    throw RpcErrors.Invalid(
                        reply.HasFailure ? reply.Failure : $"the node did not send the blob {blob.Digest} as announced"
                    );
                if ((await content.WriteAsync(chunk.Data.Memory, token)).IsCompleted)
                    return false;
                if (chunk.Last)
                    return true;
            }
        }
        finally
        {
            await content.CompleteAsync(); // a blob that ends early fails its digest
        }
    }
}
