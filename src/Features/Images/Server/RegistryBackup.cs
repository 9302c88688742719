using System.IO.Pipelines;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.Model.State;
using Orchestrator.Oci;
using Orchestrator.Oci.Archives;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Store;

namespace Orchestrator.Registry;

/// <summary>A backup with images: a tar archive of an ordinary backup, followed by the registry's files.</summary>
sealed class RegistryBackup(BlobFiles files, BlobReplicas replicas) : IStoredImages
{
    public const string StateName = "state";

    const int CopyBytes = 256 << 10;

    public static string NameOf(ContentDigest digest) => $"blobs/{digest.Algorithm}/{digest.Hex}";

    public IDisposable HoldFiles() => files.Hold();

    public int CountTags(ClusterState state) => new RegistryIndex(state).Tags().Count();

    public Task<int> CountOnlyOnAsync(ServerInfo server, ClusterState state, CancellationToken token) =>
        replicas.CountOnlyOnAsync(server, new(state), token);

    /// <summary>The archive, written as it is read.</summary>
    /// <exception cref="RegistryException">No server has one of the files.</exception>
    public async Task<Stream> OpenAsync(Backup backup, CancellationToken token)
    {
        var entries = new RegistryIndex(backup.State).ReplicatedFiles().ToList();
        foreach (var entry in entries)
            await replicas.FetchAsync(entry.Digest, entry.Size, null).WaitAsync(token);
        var pipe = new Pipe(new(pauseWriterThreshold: 4 * CopyBytes, resumeWriterThreshold: 2 * CopyBytes));
        _ = WriteAsync(pipe.Writer, backup.Content, entries, token);
        return pipe.Reader.AsStream();
    }

    /// <summary>Makes sure that this server has an intact file of every blob in a state.</summary>
    /// <returns>Their size.</returns>
    public async Task<long> CollectAsync(Backup backup, CancellationToken token)
    {
        var entries = new RegistryIndex(backup.State).ReplicatedFiles().ToList();
        foreach (var (_, digest, size) in entries)
        {
            await replicas.FetchAsync(digest, size, null).WaitAsync(token);
            await using var file = await OpenIntactAsync(digest, size, token);
        }

        return entries.Sum(entry => entry.Size);
    }

    // A damaged blob is found now, and not when the backup is needed.
    async Task<Stream> OpenIntactAsync(ContentDigest digest, long size, CancellationToken token) =>
        await replicas.OpenLocalAsync(digest, size, verify: true, token)
        ?? throw RegistryException.Retry($"blob {digest} was damaged on this server; repeat the backup");

    async Task WriteAsync(PipeWriter pipe, Stream state, List<ContentEntry> entries, CancellationToken token)
    {
        try
        {
            var tar = new TarFiles(pipe.AsStream());
            await tar.AddAsync(StateName, state.Length, archive => state.CopyToAsync(archive, CopyBytes, token), token);
            foreach (var (_, digest, size) in entries)
            {
                await using var file = await OpenIntactAsync(digest, size, token);
                await tar.AddAsync(NameOf(digest), size, archive => file.CopyToAsync(archive, CopyBytes, token), token);
            }

            await tar.FinishAsync(token);
            await pipe.CompleteAsync();
        }
        catch (Exception failure)
        {
            await pipe.CompleteAsync(failure); // the reader throws it
        }
    }
}
