using System.Globalization;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.State;
using Orchestrator.Store.Raft;

namespace Orchestrator.Store;

/// <summary>A few backups of the state on the server's own disk, named KIND-TIME-REVISION.</summary>
/// <param name="keyFile">Encrypts their Secrets while the cluster has no key of its own.</param>
public sealed class LocalSnapshots(string directory, string keyFile)
{
    public const string Periodic = "periodic",
        BeforeUpgrade = "upgrade";

    const int KeptPeriodic = 5,
        KeptUpgrades = 2;
    const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";
    const string OwnKeySuffix = "ownkey";

    readonly Lock _lock = new();
    volatile Entry[]? _entries;

    sealed record Entry(string Path, string Kind, DateTimeOffset Time, long Revision, bool HasOwnKey);

    public KeyFile Keys => new(keyFile);

    Entry[] Entries
    {
        get
        {
            if (_entries is { } known)
                return known;
            lock (_lock)
                return _entries ??= Read();
        }
    }

    public DateTimeOffset? Newest(string kind) => Entries.LastOrDefault(each => each.Kind == kind)?.Time;

    /// <summary>Those with a purged Secret, or under a replaced key.</summary>
    internal IEnumerable<string> Obsolete(ClusterState state) =>
        from entry in Entries
        where
            entry.Revision < state.Find(SecretRecords.Purge)?.Metadata.Revision()
            || (!entry.HasOwnKey && entry.Revision < state.Find(SecretRecords.ActiveKey)?.Metadata.Revision())
        select entry.Path;

    internal string Save(string kind, ClusterState state, long index, EncryptionKey? key, DateTimeOffset now)
    {
        lock (_lock)
        {
            var name = $"{kind}-{now.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)}-{state.Revision}";
            var path = Path.Combine(
                DurableFile.CreatePrivateDirectory(directory),
                key is null ? $"{name}-{OwnKeySuffix}" : name
            );
            var partial = Path.Combine(directory, "partial");
            SnapshotEncryption encryption = new([key ?? Keys.GetOrCreate()]);
            File.Delete(partial);
            try
            {
                SnapshotFile.Write(partial, index, term: 0, stream =>
                    StateSnapshot.Write(stream, state, KeptHistory.Only(state), encryption)
                );
                DurableFile.Commit(partial, path);
            }
            finally
            {
                File.Delete(partial);
            }

            Delete(
                Read()
                    .Where(each => each.Kind == kind)
                    .SkipLast(kind == Periodic ? KeptPeriodic : KeptUpgrades)
                    .Select(each => each.Path)
            );
            return path;
        }
    }

    internal void Delete(IEnumerable<string> paths)
    {
        lock (_lock)
        {
            foreach (var path in paths.Where(File.Exists))
                File.Delete(path);
            _entries = Read();
        }
    }

    Entry[] Read() =>
        Directory.Exists(directory)
            ?
            [
                .. Directory
                    .GetFiles(directory)
                    .Select(Parse)
                    .OfType<Entry>()
                    .OrderBy(each => (each.Revision, each.Time)),
            ]
            : [];

    static Entry? Parse(string path) =>
        Path.GetFileName(path).Split('-')
            is [(Periodic or BeforeUpgrade) and var kind, var at, var number, .. ([] or [OwnKeySuffix]) and var suffix]
        && DateTimeOffset.TryParseExact(
            at,
            TimeFormat,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        )
        && long.TryParse(number, CultureInfo.InvariantCulture, out var revision)
            ? new(path, kind, time, revision, suffix.Length > 0)
            : null;
}
