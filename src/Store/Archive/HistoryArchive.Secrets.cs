using Orchestrator.Contracts.Security;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;

namespace Orchestrator.Store.Archive;

/// <summary>Purges and key rotations.</summary>
public sealed partial class HistoryArchive
{
    // 0 after a start: a crash may have come between a rewrite and its checkpoint.
    long _erasedRevision;

    /// <summary>Whether the files may hold Secrets that are purged, in plaintext or under a replaced key.</summary>
    internal bool HasObsoleteSecrets => Volatile.Read(ref _erasedRevision) < ObsoleteRevision;

    long ObsoleteRevision => long.Max(RevisionOf(SecretRecords.Purge), RevisionOf(SecretRecords.ActiveKey));

    long RevisionOf(ResourceKey record) => _cluster.Current.Find(record)?.Metadata.Revision() ?? 0;

    void RewriteSecrets(ArchiveDatabase database, EncryptionKey? key)
    {
        foreach (var (secret, revision, kept) in _pending.Purges)
        {
            HistoryFilter versions = new(secret.Namespace, secret.Kind, secret.Name);
            foreach (var id in database.Ids(versions, 0, ChangeCodec.LastIdOf(revision), int.MaxValue))
                Rewrite(id, version =>
                    version is Secret past && past.Metadata.Revision() != kept ? past.Purged() : version
                );
        }

        foreach (var id in key is null ? [] : database.SecretsNotUnder(key.Id))
            Rewrite(id, version => version);

        void Rewrite(long id, Func<Resource?, Resource?> replace)
        {
            if (database.Find(id) is not { } row)
                return;
            var change = row.Decode(_keys);
            row.SetContent(replace(change.Before), replace(change.After), key);
            database.Delete(id);
            database.Insert(row);
        }
    }
}
