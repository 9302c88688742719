using Orchestrator.Contracts.Backups;
using Orchestrator.Model.Meta;
using Orchestrator.Oci;
using Orchestrator.Registry;

namespace Orchestrator.Volumes.PartialRestore;

/// <summary>Pushes an image from a backup to the registry, within its quota. It never moves a tag.</summary>
sealed class ImageRestore(ClusterRegistry registry, RegistryLog log, BlobFiles files)
{
    public async Task RunAsync(SavedImage image, RegistryIndex saved, SnapshotFiles source, CancellationToken token)
    {
        var repository = image.Repository;
        foreach (var blob in saved.ContentOf(image.Manifest).OfType<BlobEntry>())
        {
            if (await registry.HasBlobAsync(repository, blob.Digest, token))
                continue;
            using IncomingBlob incoming = new(files);
            await source.ReadAsync(
                PathOf(blob),
                (content, cancel) => incoming.AppendAsync(content, registry.RequireWithinQuota, cancel),
                token
            );
            await incoming.FinishAsync(blob.Digest, token);
            await registry.PutBlobAsync(repository, blob.Digest, incoming.Path, token);
        }

        foreach (var manifest in saved.WithEntries([image.Manifest]).OrderBy(each => each.Depth))
        {
            using MemoryStream bytes = new();
            await source.ReadAsync(PathOf(manifest), (content, cancel) => content.CopyToAsync(bytes, cancel), token);
            var outline = await registry.PutManifestAsync(
                repository,
                [],
                manifest.Digest,
                bytes.ToArray(),
                manifest.MediaType,
                token,
                OwnersOf(manifest, saved)
            );
            if (image.IsTagged && manifest.Digest == image.Manifest.Digest)
                await log.AddAsync(transaction => TagIfFree(transaction, image, outline), token);
        }
    }

    // Not the namespace that has the name now, which may be another team's.
    static IReadOnlyList<string> OwnersOf(ManifestEntry manifest, RegistryIndex saved) =>
        manifest.Owners
        ??
        [
            ImageOwnership.NamespaceNamed(saved.State, NamespaceImages.NamespaceOf(manifest.Repository))?.Metadata.Uid
                ?? ImageOwnership.Unknown,
        ];

    static string PathOf(ContentEntry entry) => $"/{RegistryBackup.NameOf(entry.Digest)}";

    // The tag may have been pushed during the download.
    static bool TagIfFree(RegistryTransaction transaction, SavedImage image, ManifestOutline outline)
    {
        if (
            transaction.Index.Resolve(image.Repository, image.Reference) is not null
            || transaction.Index.Manifest(image.Repository, image.Manifest.Digest) is not { } stored
        )
            return false;
        transaction.PutManifest(stored, outline, [image.Reference], stored.Architectures, stored.Owners);
        return true;
    }
}
