using Microsoft.Data.Sqlite;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Contracts.Security;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Outcomes;

namespace Orchestrator.Store.Archive;

/// <summary>
/// Copies the history to disk, behind the log. A revision stays in memory and in snapshots until it is durable here, so
/// a crash leaves no gap. A failure is reported and never stops the store.
/// </summary>
public sealed partial class HistoryArchive : IDisposable
{
    /// <summary>Rare, because each flush competes with those of the log.</summary>
    const int SecondsPerFlush = 5,
        SecondsPerExpiry = 60;

    const long BatchBytes = 1 << 20;

    /// <summary>Of changes other than status, while the disk fails. Beyond that the history has a gap.</summary>
    const long MaxPendingBytes = 16 << 20;

    readonly string _directory;
    readonly ArchiveOptions _options;
    readonly ReplicatedCluster _cluster;
    readonly KeyFile? _keys;
    readonly Lock _access = new();
    readonly ManualResetEventSlim _wake = new(false, spinCount: 0);
    TimeProvider _clock = TimeProvider.System;
    Thread? _thread;
    ArchiveDatabase? _database;
    PendingChanges _pending;
    volatile bool _isStopping;

    internal HistoryArchive(string directory, ArchiveOptions options, ReplicatedCluster cluster, KeyFile? keys)
    {
        (_directory, _options, _cluster, _keys) = (directory, options, cluster, keys);
        if (File.Exists(FilePath))
            Try(() => Open());
        _pending = new((_database?.Head ?? 0, ArchiveDatabase.UnknownTime));
        cluster.History.HoldAfter(_pending.End.Revision);
    }

    string FilePath => Path.Combine(_directory, "history.db");

    OutcomeCounter Damage => _options.Outcomes.For(DependencyChecks.HistoryDamage, retention: TimeSpan.FromHours(1));

    /// <summary>Archives all that was applied, and removes what has expired.</summary>
    public void Flush() => Flush(expires: true);

    public void Dispose()
    {
        if (_isStopping)
            return;
        _isStopping = true;
        _wake.Set();
        _thread?.Join();
        lock (_access)
            Close();
        _wake.Dispose();
    }

    /// <summary>Once the log is open.</summary>
    internal void Start(TimeProvider clock)
    {
        _clock = clock;
        _thread = new(Run) { IsBackground = true, Name = "History archive" };
        _thread.Start();
    }

    internal void Wake() => _wake.Set();

    void Run()
    {
        for (var second = 1L; !_isStopping; second++)
        {
            var isUrgent = _wake.Wait(TimeSpan.FromSeconds(1)) || _cluster.History.HeldBytes > BatchBytes;
            _wake.Reset();
            if (isUrgent || HasObsoleteSecrets || second % SecondsPerFlush == 0)
                Flush(expires: second % SecondsPerExpiry == 0);
        }
    }

    void Flush(bool expires)
    {
        var (goal, succeeded) = (_cluster.Current.Revision, true);
        for (var more = true; more && !_isStopping; )
        {
            lock (_access)
            {
                more = Collect() && _pending.End.Revision < goal;
                if (_pending.End == _pending.Start && Readable is not null && !expires && !HasObsoleteSecrets)
                    break;
                if (!(succeeded = Try(Commit)))
                {
                    _pending.DropStatus();
                    if (_pending.Bytes > MaxPendingBytes)
                        _pending = new(_pending.End);
                }

                _cluster.History.HoldAfter(_pending.End.Revision);
            }

            succeeded &= Try(() => Shrink(expires));
            if (succeeded)
                _options.Outcomes.For(DependencyChecks.HistoryArchive).Succeeded();
        }
    }

    /// <returns>Whether there is more than one batch.</returns>
    bool Collect()
    {
        var (start, revisions) = _cluster.History.Since(_pending.End.Revision);
        if (start.Revision > _pending.End.Revision) // a snapshot was installed
            _pending = new((start.Revision, start.Time?.ToUnixTimeMilliseconds() ?? ArchiveDatabase.UnknownTime));
        var (key, full) = (_cluster.ActiveKey(_cluster.Current), _pending.Bytes + BatchBytes);
        foreach (var revision in revisions)
        {
            if (_pending.Bytes > full)
                return true;
            _pending.End = (revision.Revision, revision.Time.ToUnixTimeMilliseconds());
            if (!Try(() => Collect(revision, key)))
                _pending = new(_pending.End); // a history without this revision would be wrong
        }

        return false;
    }

    void Collect(RevisionChanges revision, EncryptionKey? key)
    {
        foreach (var (position, change) in revision.Changes.Index())
        {
            if (change.After is Record record && SecretRecords.PurgedBy(record) is { } secret)
            {
                var kept = _cluster.History.StateAt(revision.Revision).Find(secret);
                _pending.Purges.Add((secret, revision.Revision, kept?.Metadata.Revision()));
            }

            if ((change.After ?? change.Before) is null || _options.Classify(revision, change) is not { } place)
                continue;
            ArchivedChange row = new()
            {
                Id = (revision.Revision << ChangeCodec.PositionBits) + position,
                UnixMilliseconds = revision.Time.ToUnixTimeMilliseconds(),
                Author = revision.Author,
                Kind = change.Key.Kind,
                Namespace = change.Key.Namespace,
                Name = change.Key.Name,
                Flags =
                    (change.Before is null ? ChangeCodec.Created : 0)
                    | (change.After is null ? ChangeCodec.Deleted : 0)
                    | (place.ReplacesImages ? ChangeCodec.ReplacesImages : 0),
                Stream = new()
                {
                    Tier = place.Tier,
                    Namespace = place.Namespace,
                    Source = place.Source,
                },
            };
            row.SetContent(change.Before, change.After, key);
            _pending.Add(row);
        }
    }

    void Commit()
    {
        // What lies before a gap can't be reached, and may hold a Secret that was purged within it.
        if (Open().Head is > 0 and var head && head < _pending.Start.Revision)
            Discard();
        var (database, state) = (Open(), _cluster.Current);
        var erases = HasObsoleteSecrets || _pending.Purges.Count > 0;
        database.Transact(() =>
        {
            if (database.Head < _pending.Start.Revision)
                database.SetFloor(_pending.Start, isPartial: true);
            foreach (var row in _pending.Rows.Where(row => row.Revision() > database.Head))
                database.Insert(row);
            foreach (var floor in _pending.Floors.Values)
                database.RaiseFloor(floor);
            if (erases)
                RewriteSecrets(database, _cluster.ActiveKey(state));
            database.SetHead(_pending.End.Revision);
        });
        _pending = new(_pending.End);
        if (!erases)
            return;
        database.Checkpoint();
        Volatile.Write(ref _erasedRevision, long.Min(_pending.End.Revision, state.Revision));
    }

    // In steps, so that readers get their turn.
    void Shrink(bool expires)
    {
        if (expires)
        {
            lock (_access)
                _database?.Mark(_clock.GetUtcNow().ToUnixTimeMilliseconds());
            var cutoff = _options.Journal.Cutoff(_options.Age).ToUnixTimeMilliseconds();
            Repeat(database => database.Expire(cutoff, _options.Revisions));
        }

        var disk = FilesystemSpace.Fullest(_directory);
        foreach (var tier in Enum.GetValues<HistoryTier>())
            Repeat(database => database.Trim(tier, _options.BytesFor(tier, disk)));

        void Repeat(Func<ArchiveDatabase, bool> step)
        {
            for (var more = true; more && !_isStopping; )
            {
                lock (_access)
                    more = _database is not null && step(_database);
            }
        }
    }

    ArchiveDatabase Open()
    {
        if (_database is null)
            DurableFile.CreatePrivateDirectory(_directory);
        return _database ??= new(FilePath);
    }

    void Close()
    {
        _database?.Dispose();
        _database = null;
    }

    void Discard()
    {
        Close();
        Directory.Delete(_directory, recursive: true);
    }

    bool Try(Action action)
    {
        try
        {
            action();
            return true;
        }
        catch (Exception failure) // a bug too must not take the server down for its history
        {
            if (!TryRepair(failure))
                _options.Outcomes.For(DependencyChecks.HistoryArchive).Failed(ErrorText.Of(failure));
            return false;
        }
    }

    /// <summary>Gives up the damaged part, which is then copied from another server.</summary>
    bool TryRepair(Exception failure)
    {
        if (failure is not DamagedChangeException && !SqliteFile.IsCorrupt(failure))
            return false;
        Damage.Failed($"{FilePath}: {failure.Message}");
        lock (_access)
        {
            if (failure is not DamagedChangeException { Row: var row } || _database is not { } database)
                return Try(Discard);
            var floor =
                row.Revision() > database.Floor.Revision ? (row.Revision(), row.UnixMilliseconds) : database.Floor;
            return Try(() =>
                database.Transact(() =>
                {
                    database.Delete(row.Id);
                    database.SetFloor(floor, isPartial: true);
                })
            );
        }
    }

    /// <exception cref="HistoryUnavailableException">The file can't be read.</exception>
    T Read<T>(Func<T> read)
    {
        try
        {
            lock (_access)
                return read();
        }
        catch (Exception failure) when (failure is SqliteException or IOException)
        {
            TryRepair(failure);
            throw new HistoryUnavailableException(failure.Message, failure);
        }
    }
}
