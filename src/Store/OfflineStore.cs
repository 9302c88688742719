using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Store.Raft;
using Orchestrator.Store.Raft.Wal;

namespace Orchestrator.Store;

/// <summary>What is done to the data of servers that don't run: making them from a backup, and looking at what one of them has.</summary>
public static class OfflineStore
{
    /// <summary>
    /// How far the revision jumps: more than a lost cluster can have gone on beyond its backup. Watchers and writers that
    /// remember its revisions are told that they are too old, and never see time go backwards.
    /// </summary>
    public const long RevisionBump = 1_000_000_000;

    /// <summary>A record that exists only in backups. A restore drops it.</summary>
    public static ResourceKey Attachment { get; } = new(Record.KindName, "", "backup-attachment");

    /// <summary>What is in a backup, after every byte of it was checked.</summary>
    /// <exception cref="CorruptSnapshotException">It is not what was written.</exception>
    public static StoreContent Inspect(string backup, SnapshotDecryption? decryption = null)
    {
        var (index, term, _) = SnapshotFile.Verify(backup);
        return new StoreContent(index, term, []) { State = Load(backup, decryption) };
    }

    /// <summary>Makes the data directory of one server of a new cluster from a backup. All servers are made from the same one.</summary>
    /// <exception cref="CorruptSnapshotException">The backup is not what was written.</exception>
    /// <exception cref="IOException">There are data already, or the disk fails.</exception>
    /// <exception cref="MissingKeyException">No key decrypts its Secrets. Nothing was written.</exception>
    public static Task<StoreContent> RestoreAsync(string backup, StoreOptions options, CancellationToken token) => RestoreAsync(backup, options, new([]), token);

    /// <summary>The same, with other keys than the server's own. The restored store is encrypted with a new key.</summary>
    /// <param name="prepare">Runs once the backup is known to be usable, and returns the state to restore.</param>
    public static async Task<StoreContent> RestoreAsync(string backup, StoreOptions options, SnapshotDecryption decryption, CancellationToken token,
        Func<ClusterState, Task<ClusterState>>? prepare = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        var content = Inspect(backup, options.Keys is { } own ? decryption with { KeyFiles = [.. decryption.KeyFiles, own] } : decryption);
        if (Directory.Exists(options.DataDirectory) && Directory.EnumerateFileSystemEntries(options.DataDirectory).Any())
            throw new IOException($"{options.DataDirectory} already contains data; move it away, or choose another --data-dir");
        if (prepare is not null) content = content with { State = await prepare(content.State) };

        using var held = DataDirectoryLock.Take(options.DataDirectory);
        var restored = content.State.Without(Attachment) with { Revision = content.State.Revision + RevisionBump };
        SnapshotEncryption? encryption = null;
        if (options.Keys is not null)
        {
            encryption = new([EncryptionKey.Generate()]);
            options.SaveKeys(encryption.Keys);
            restored = restored.With(SecretRecords.ForKey(encryption.Keys[0].Id));
        }

        var kept = KeptHistory.Only(restored); // the history before is compacted
        var snapshots = new SnapshotDirectory(RaftStateLog.SnapshotsPath(options));
        var file = snapshots.NewFile();

        // In term 0, as a new cluster starts: its first election is for term 1.
        SnapshotFile.Write(file, long.Max(content.LastIndex, 1), term: 0, stream => StateSnapshot.Write(stream, restored, kept, encryption));
        snapshots.Publish(file, long.Max(content.LastIndex, 1));
        await MemberFile.CreateAsync(RaftStateLog.MembersPath(options), options.Members.Select(member => member.Raft), token); // last: it makes the directory a server's
        return content with { State = restored };
    }

    /// <summary>
    /// What a server's data directory has, acknowledged or not: as if it were the only server. Works on a copy, and leaves the directory as it is.
    /// </summary>
    /// <param name="backup">Where to write it down as a backup.</param>
    /// <exception cref="DataDirectoryInUseException">The server runs.</exception>
    /// <exception cref="CorruptSnapshotException">Its snapshot is damaged.</exception>
    public static async Task<StoreContent> ReadAsync(StoreOptions options, string backup, CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(options);
        using var held = DataDirectoryLock.Take(options.DataDirectory);
        var members = MemberFile.Read(RaftStateLog.MembersPath(options));
        // Stays bound, so that the kernel gives the port to nobody else. Raft can still listen there (SO_REUSEADDR).
        using Socket reserved = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        reserved.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var alone = options with
        {
            DataDirectory = options.DataDirectory + $".look-{Guid.NewGuid():N}",
            RaftEndpoint = (IPEndPoint)reserved.LocalEndPoint!, // just bound
            Join = false,
            Archive = null,
            MinFreeBytes = 0, // a full disk may be why somebody looks
        };
        alone = alone with { Members = [new StoreMember(alone.RaftEndpoint, new Uri("http://127.0.0.1:1"))] };
        try
        {
            Copy(LogDirectory.Of(options).Root, LogDirectory.Of(alone).Root);
            Copy(RaftStateLog.SnapshotsPath(options), RaftStateLog.SnapshotsPath(alone));

            // Of a version that no change of the members in the log comes after: this look is alone to the end.
            await MemberFile.CreateAsync(RaftStateLog.MembersPath(alone), [alone.RaftEndpoint], token, long.MaxValue);
            await using var store = await ClusterStore.OpenAsync(
                alone, _ => throw new InvalidOperationException("there is no other server"), TimeProvider.System, NullLoggerFactory.Instance, token);
            await store.Log.WaitForLeadershipAsync(token);
            using var saved = await store.BackupAsync(token);
            await using (var file = new FileStream(backup, FileMode.CreateNew, FileAccess.Write))
            {
                await saved.Content.CopyToAsync(file, token);
                file.Flush(flushToDisk: true);
            }

            return new StoreContent(store.Log.AppliedIndex, store.Log.Term, [.. members.OfType<IPEndPoint>()]) { State = store.Current };
        }
        finally
        {
            if (Directory.Exists(alone.DataDirectory)) Directory.Delete(alone.DataDirectory, recursive: true);
        }
    }

    static ClusterState Load(string backup, SnapshotDecryption? decryption)
    {
        var state = ClusterState.Empty;
        SnapshotFile.Read(backup, stream => state = StateSnapshot.Read(stream, decryption).State);
        return state;
    }

    static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        if (!Directory.Exists(from)) return;
        foreach (var directory in Directory.EnumerateDirectories(from, "*", SearchOption.AllDirectories)) Directory.CreateDirectory(Path.Combine(to, Path.GetRelativePath(from, directory)));
        foreach (var file in Directory.EnumerateFiles(from, "*", SearchOption.AllDirectories)) File.Copy(file, Path.Combine(to, Path.GetRelativePath(from, file)));
    }
}

/// <summary>What a backup or a data directory holds.</summary>
/// <param name="Members">The Raft endpoints of the members that vote; empty for a backup.</param>
public sealed record StoreContent(long LastIndex, long Term, IReadOnlyList<IPEndPoint> Members)
{
    /// <summary>The last revision.</summary>
    public long Revision => State.Revision;

    /// <summary>How many objects there are.</summary>
    public int Objects => State.Count;

    /// <summary>The objects.</summary>
    public ClusterState State { get; init; } = ClusterState.Empty;
}
