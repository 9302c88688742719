namespace Orchestrator.Oci.Client;

/// <summary>Brings one image from one repository into the blob store. What is there already is not fetched.</summary>
/// <param name="downloads">Held for each digest, so that two pulls download a shared blob once.</param>
/// <param name="received">Told the number of bytes of each read.</param>
public sealed class ImagePull(
    RegistryClient registry,
    BlobStore blobs,
    KeyedLock<Digest> downloads,
    ImageLimits limits,
    Action<int> received
)
{
    /// <summary>The digest of the manifest or index that the name stands for now.</summary>
    public async Task<Digest> ResolveAsync(ImageName name, CancellationToken cancel)
    {
        using (var head = await registry.HeadManifestAsync(name.Reference, cancel))
        {
            if (RegistryClient.DigestOf(head) is { } digest)
                return name.Digest ?? digest;
        }

        // Some registries lack HEAD or its digest, and an error is explained only in a body.
        return await DownloadManifestAsync(name.Reference, name.Digest, cancel);
    }

    /// <summary>Follows indexes to the manifest for this machine, and fetches it with its configuration.</summary>
    public async Task<ImageContent> ReadAsync(ImageName name, Digest digest, CancellationToken cancel)
    {
        for (var depth = 0; depth <= limits.IndexDepth; depth++)
        {
            using (await downloads.AcquireAsync(digest, cancel))
            {
                if (!blobs.Verify(digest))
                    await DownloadManifestAsync(digest.ToString(), digest, cancel);
            }

            var document = ImageContent.ReadManifest(blobs.Read(digest, limits.ManifestBytes), null, digest);
            if (document.Manifests is null)
            {
                var config = Digest.Parse(document.Config?.Digest);
                await FetchAsync(config, document.Config?.Size ?? 0, limits.ConfigBytes, cancel);
                return ImageContent.Read(blobs, digest, limits);
            }

            digest = Digest.Parse(HostPlatform.Choose(document, name.ToString()).Digest);
        }

        throw new ImageException(ImageFault.Invalid, $"indexes are nested more than {limits.IndexDepth} deep");
    }

    public Task FetchAsync(ImageLayer layer, CancellationToken cancel) =>
        FetchAsync(layer.Blob, layer.SizeBytes, limits.LayerBytes, cancel);

    async Task<Digest> DownloadManifestAsync(string reference, Digest? wanted, CancellationToken cancel)
    {
        var (content, servedAs) = await registry.GetManifestAsync(reference, cancel);
        var digest = wanted ?? Digest.Of(content);
        ImageContent.ReadManifest(content, servedAs, digest);
        if (Digest.Of(content) is var found && found != digest)
            throw new ImageException(
                ImageFault.Invalid,
                $"content does not match its digest: wanted {digest}, got {found}"
            );
        using MemoryStream bytes = new(content);
        await blobs.AddAsync(digest, content.Length, limits.ManifestBytes, bytes, cancel);
        return digest;
    }

    async Task FetchAsync(Digest digest, long size, long limit, CancellationToken cancel)
    {
        if (size > limit)
            throw new ImageException(ImageFault.Invalid, $"blob {digest} has {size} bytes, {limit} are allowed");
        using var turn = await downloads.AcquireAsync(digest, cancel);
        await using BlobDownload content = new(registry, digest, size, limits.Tries, received);
        await blobs.AddAsync(digest, size, limit, content, cancel);
    }
}
