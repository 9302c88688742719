using Orchestrator.ApiServer.Access;

namespace Orchestrator.Registry;

/// <summary>Copies an image to another repository, as a pull and a push would. Files are shared, so no layer moves.</summary>
sealed class ImageCopies(RegistryLog log, BlobReplicas replicas, ClusterRegistry registry)
{
    /// <param name="target">With the tag that moves to the image.</param>
    /// <returns>The copy's manifest or index.</returns>
    public async Task<ManifestEntry> CopyAsync(
        Caller caller,
        ImageReference source,
        ImageReference target,
        CancellationToken token
    )
    {
        registry.RequirePush(caller, target.Repository);
        var index = await log.ReadAsync(token);
        if (
            index.Resolve(source.Repository, source.Reference) is not { } root
            || !RegistryAccess.Pullable(index.State, caller).Shows(root)
        )
            throw RegistryException.ManifestUnknown(source.Repository, source.Reference);
        foreach (var manifest in index.WithEntries([root]).OrderBy(each => each.Depth))
        {
            foreach (var blob in manifest.Blobs)
            {
                // Whoever may pull the image may pull its parts.
                if (!await registry.LinkAsync(target.Repository, blob, source.Repository, static _ => true, token))
                    throw RegistryException.BlobUnknown(source.Repository, blob);
            }

            await registry.PutManifestAsync(
                target.Repository,
                manifest.Digest == root.Digest ? [target.Reference] : [],
                manifest.Digest,
                await replicas.ReadAsync(manifest, token),
                manifest.MediaType,
                token
            );
        }

        return root with
        {
            Repository = target.Repository,
        };
    }
}
