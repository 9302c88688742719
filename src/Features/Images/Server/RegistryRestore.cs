using Orchestrator.Model.State;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;
using Orchestrator.Store;

namespace Orchestrator.Registry;

/// <summary>Restores a server's store and registry from a backup, with images or without.</summary>
public static class RegistryRestore
{
    /// <summary>Drops the images that neither the backup nor this machine has whole.</summary>
    /// <param name="backup">A file, or a directory with the content of an archive.</param>
    /// <returns>What was restored, and the names of those images.</returns>
    /// <exception cref="ImageException">The backup's archive or one of its blobs is damaged.</exception>
    /// <inheritdoc cref="OfflineStore.RestoreAsync(string, StoreOptions, CancellationToken)" path="/exception"/>
    public static Task<(StoreContent Content, IReadOnlyList<string> MissingImages)> RunAsync(
        string backup,
        StoreOptions options,
        RegistryStorage storage,
        SnapshotDecryption decryption,
        CancellationToken token
    ) => RunWithAsync(backup, options, storage, decryption, Task.FromResult, token);

    /// <param name="prepare">Changes the state before anything is written.</param>
    internal static async Task<(StoreContent Content, IReadOnlyList<string> MissingImages)> RunWithAsync(
        string backup,
        StoreOptions options,
        RegistryStorage storage,
        SnapshotDecryption decryption,
        Func<ClusterState, Task<ClusterState>> prepare,
        CancellationToken token
    )
    {
        using var archive =
            Directory.Exists(backup) || IsArchive(backup)
                ? ImportSource.Open(backup, new ImageLimits(), maxFiles: ClusterRegistry.MaxEntries)
                : null;
        var extracted = $"{storage.Directory}.restoring";
        List<string> missing = [];
        try
        {
            if (archive is not null)
                ExtractState(archive, extracted);
            var state = archive is null ? backup : extracted;
            return (await OfflineStore.RestoreAsync(state, options, decryption, token, PrepareAsync), missing);
        }
        finally
        {
            File.Delete(extracted);
        }

        async Task<ClusterState> PrepareAsync(ClusterState state)
        {
            state = await prepare(state);
            var index = new RegistryIndex(state);
            if (!index.Files().Any())
                return state;
            var files = new BlobFiles(storage);
            if (archive is not null)
                foreach (var entry in index.ReplicatedFiles())
                    await ExtractAsync(archive, files, entry.Digest, token);
            var whole = WithoutIncomplete(index, entry => files.Has(entry.Digest, entry.Size));
            missing.AddRange(
                Collected.Between(index, whole).Tags.Select(tag => RepositoryNames.Display(tag.Repository, tag.Tag))
            );
            return whole.State;
        }
    }

    static void ExtractState(ImportSource archive, string path)
    {
        using var state = archive.OpenRead(RegistryBackup.StateName);
        using var copy = new FileStream(
            path,
            new FileStreamOptions
            {
                Mode = FileMode.Create,
                Access = FileAccess.Write,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            }
        );
        state.CopyTo(copy);
    }

    static async Task ExtractAsync(ImportSource archive, BlobFiles files, ContentDigest digest, CancellationToken token)
    {
        await using var content = archive.OpenRead(RegistryBackup.NameOf(digest));
        using var incoming = new IncomingBlob(files);
        try
        {
            await incoming.AppendAsync(content, static _ => { }, token);
            await incoming.FinishAsync(digest, token);
        }
        catch (RegistryException failure)
        {
            throw failure.Code == 507
                ? new IOException($"nothing was restored: {failure.Message}", failure)
                : new ImageException(ImageFault.Invalid, failure.Message, failure);
        }

        files.Add(digest, incoming.Path);
    }

    static RegistryIndex WithoutIncomplete(RegistryIndex index, Func<ContentEntry, bool> hasFile)
    {
        foreach (var blob in index.Blobs().Where(blob => !blob.Replicated || !hasFile(blob)))
            Drop(blob);
        foreach (var manifest in index.Manifests().OrderBy(manifest => manifest.Depth))
            if (
                !hasFile(manifest)
                || manifest.Blobs.Any(blob => index.Blob(manifest.Repository, blob) is null)
                || manifest.Manifests.Any(entry => index.Manifest(manifest.Repository, entry) is null)
            )
                Drop(manifest);
        foreach (var tag in index.Tags().Where(tag => index.Resolve(tag.Repository, tag.Tag) is null))
            Drop(tag);
        return index;

        void Drop(RegistryEntry entry) => index = new(index.State.Without(entry.Key()));
    }

    // An ordinary backup starts with its magic, and an archive with the name of its first file.
    static bool IsArchive(string backup)
    {
        using var file = File.OpenRead(backup);
        var start = new byte[RegistryBackup.StateName.Length + 1];
        file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        return System.Text.Encoding.ASCII.GetString(start) == $"{RegistryBackup.StateName}\0";
    }
}
