using Orchestrator.Contracts.Security;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Store.Raft;

namespace Orchestrator.Store;

/// <summary>The key that encrypts Secrets, purges, and the erasure of what either makes obsolete.</summary>
public sealed partial class ClusterStore
{
    /// <summary>The id of the key that encrypts Secrets; null while they are stored in plaintext.</summary>
    public string? ActiveKeyId => SecretRecords.ActiveKeyId(Current);

    /// <summary>All keys that this server has.</summary>
    public IReadOnlyList<EncryptionKey> Keys => _options.Keys?.Keys ?? [];

    /// <summary>Whether files here may still hold Secrets in plaintext, under a replaced key, or purged.</summary>
    public bool HasObsoleteFiles =>
        HasObsoleteLog || _archive?.HasObsoleteSecrets == true || LocalSnapshots?.Obsolete(Current).Any() == true;

    /// <summary>The part of <see cref="HasObsoleteFiles"/> that is known without reading the disk.</summary>
    public bool HasObsoleteLog => _log is RaftStateLog raft && raft.Entries.ErasedIndex < _cluster.ObsoleteIndex;

    /// <inheritdoc cref="StoreOptions.SaveKeys"/>
    public void SaveKeys(IEnumerable<EncryptionKey> keys) => _options.SaveKeys(keys);

    /// <summary>Encrypts with this key from now on. Every server must have saved it: one that lacks it stops.</summary>
    /// <returns>The revision from which it is used.</returns>
    public Task<long> ActivateKeyAsync(EncryptionKey key, string author, CancellationToken token)
    {
        SaveKeys([key]);
        return PutAsync(SecretRecords.ForKey(key.Id), author, token);
    }

    /// <summary>Removes the values of all but the present version of a Secret from every server's history.</summary>
    /// <returns>The revision of the purge, and how many past versions the history had before it.</returns>
    public async Task<(long Revision, int Versions)> PurgeAsync(
        ResourceKey secret,
        string author,
        CancellationToken token
    )
    {
        await ReadAsync(token);
        var versions = Changes(new(secret.Namespace, secret.Kind, secret.Name), 0, long.MaxValue)
            .Count(change => change.Read().Before is Secret past && !past.IsPurged());
        return (await PutAsync(SecretRecords.ForPurge(secret, _newId()), author, token), versions);
    }

    /// <summary>
    /// Starts a new log segment and writes a snapshot inside it, so that ordinary compaction deletes all older files.
    /// Repeat it while <see cref="HasObsoleteFiles"/>: a full disk prevents either step.
    /// </summary>
    /// <exception cref="StoreUnavailableException">There is no leader, or the snapshot was not written in time.</exception>
    public async Task EraseObsoleteFilesAsync(CancellationToken token)
    {
        if (LocalSnapshots?.Obsolete(Current).ToList() is [_, ..] snapshots)
            LocalSnapshots.Delete(snapshots);
        if (_log is not RaftStateLog raft || !HasObsoleteLog)
            return;
        raft.Entries.CloseSegmentOf(_cluster.ObsoleteIndex);
        await WriteAsync(new Command(_newId(), _clock.GetUtcNow(), "snapshot"), token); // starts the segment
        (await SnapshotAsync(_log.AppliedIndex + 1, token))?.Content.Dispose();
    }

    async Task<long> PutAsync(Record record, string author, CancellationToken token)
    {
        while (true)
        {
            Operation put = (await ReadAsync(token)).Find(record.Key) is null ? new Create(record) : new Update(record);
            if (
                await WriteAsync(new Command(_newId(), _clock.GetUtcNow(), author) { Operations = [put] }, token)
                is Applied applied
            )
                return applied.Revision; // else another server has just created it
        }
    }
}
