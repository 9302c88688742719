using System.Runtime.InteropServices;
using Google.Protobuf;
using Microsoft.Data.Sqlite;
using Orchestrator.Contracts;

namespace Orchestrator.Store.Archive;

/// <summary>
/// The archive's SQLite file. It has the changes after <see cref="Floor"/> up to <see cref="Head"/>, except those that
/// a stream has dropped. Times are in Unix milliseconds. Not thread-safe.
/// </summary>
sealed partial class ArchiveDatabase : IDisposable
{
    const int Format = 1;

    /// <summary>The time of a floor that came without one. No requested time is later.</summary>
    public const long UnknownTime = long.MaxValue;

    /// <summary>What a row and its index entries take beside the content, with the slack of their pages.</summary>
    const string RowBytes = "400";

    const string Schema = $"""
        CREATE TABLE bounds(floor INTEGER, floor_time INTEGER, head INTEGER, is_partial INTEGER);
        INSERT INTO bounds VALUES(0, 0, 0, 0);
        CREATE TABLE marks(revision INTEGER PRIMARY KEY, local_time INTEGER);
        CREATE TABLE streams(id INTEGER PRIMARY KEY, tier INTEGER, namespace TEXT, source TEXT,
            bytes INTEGER DEFAULT 0, floor INTEGER DEFAULT 0, floor_time INTEGER DEFAULT 0, UNIQUE(tier, namespace, source));
        CREATE TABLE changes(id INTEGER PRIMARY KEY, time INTEGER, author TEXT, kind TEXT, namespace TEXT, name TEXT,
            flags INTEGER, stream INTEGER, key_id TEXT, content BLOB);
        CREATE INDEX by_object ON changes(namespace, kind, name, flags, stream);
        CREATE INDEX by_stream ON changes(stream);
        CREATE INDEX by_time ON changes(time);
        CREATE INDEX secrets ON changes(key_id) WHERE kind = 'Secret';
        CREATE INDEX images ON changes(id) WHERE flags >= 4;
        CREATE TRIGGER added AFTER INSERT ON changes BEGIN
            UPDATE streams SET bytes = bytes + length(new.content) + {RowBytes} WHERE id = new.stream; END;
        CREATE TRIGGER removed AFTER DELETE ON changes BEGIN
            UPDATE streams SET bytes = bytes - length(old.content) - {RowBytes} WHERE id = old.stream; END;
        """;

    const string SelectRows = """
        SELECT c.id, time, author, kind, c.namespace, name, flags, key_id, content, tier, s.namespace, source
        FROM changes c JOIN streams s ON s.id = stream
        """;

    readonly SqliteFile _file;

    /// <exception cref="NotSupportedException">A newer release wrote it.</exception>
    public ArchiveDatabase(string path)
    {
        _file = new(path, busySeconds: 1);
        try
        {
            _file.Open();

            // The exclusive lock spares the shared memory file, whose mapping can't grow on a full disk.
            _file.Run("PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = FULL; PRAGMA secure_delete = ON");
            _file.Run("PRAGMA cache_size = -1024; PRAGMA temp_store = MEMORY; PRAGMA journal_size_limit = 4194304");
            var format = _file.Number("PRAGMA user_version");
            if (format > Format)
                throw new NotSupportedException($"{path} has format {format}, and this version reads format {Format}");
            if (format == 0)
            {
                _file.Run("PRAGMA auto_vacuum = FULL; PRAGMA journal_mode = WAL");
                _file.Run($"BEGIN; {Schema} PRAGMA user_version = {Format}; COMMIT");
            }

            ReadBounds();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public (long Revision, long Time) Floor { get; private set; }

    public long Head { get; private set; }

    /// <summary>Another server may have what lies before the floor.</summary>
    public bool IsPartial { get; private set; }

    /// <summary>Atomic and durable.</summary>
    public void Transact(Action write)
    {
        _file.Run("BEGIN");
        try
        {
            write();
            _file.Run("COMMIT");
        }
        finally
        {
            if (_file.IsInTransaction)
                _file.Run("ROLLBACK");
            ReadBounds();
        }
    }

    /// <summary>Overwrites deleted content, which the write-ahead log and the main file have until then.</summary>
    public void Checkpoint() => _file.Run("PRAGMA wal_checkpoint(TRUNCATE)");

    public void SetHead(long revision) => _file.Run("UPDATE bounds SET head = max(head, ?1)", revision);

    public void SetFloor((long Revision, long Time) floor, bool isPartial) =>
        _file.Run(
            "UPDATE bounds SET floor = ?1, floor_time = ?2, is_partial = ?3",
            floor.Revision,
            floor.Time,
            isPartial
        );

    public void Insert(ArchivedChange row) =>
        _file.Run(
            "INSERT OR IGNORE INTO changes VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10)",
            row.Id,
            row.UnixMilliseconds,
            row.Author,
            row.Kind,
            row.Namespace,
            row.Name,
            row.Flags,
            IdOf(row.Stream),
            row.KeyId,
            MemoryMarshal.TryGetArray(row.Content.Memory, out var part) && part.Count == part.Array?.Length
                ? part.Array
                : row.Content.ToByteArray()
        );

    public void Delete(long id) => _file.Run("DELETE FROM changes WHERE id = ?1", id);

    public ArchivedChange? Find(long id) => _file.Query(RowOf, $"{SelectRows} WHERE c.id = ?1", id).FirstOrDefault();

    /// <summary>Newest first.</summary>
    public IEnumerable<ArchivedChange> RowsUpTo(long lastId) =>
        _file.Query(
            RowOf,
            $"{SelectRows} WHERE c.id > ?1 AND c.id <= ?2 ORDER BY c.id DESC",
            ChangeCodec.LastIdOf(Floor.Revision),
            lastId
        );

    /// <summary>Newest first.</summary>
    public List<long> Ids(HistoryFilter filter, long afterId, long lastId, int limit) =>
        [.. Select(row => row.GetInt64(0), "id", filter, afterId, lastId, $"ORDER BY id DESC LIMIT {limit}")];

    /// <summary>The first change of each object in a range, without its content.</summary>
    public IEnumerable<ArchivedChange> FirstChanges(HistoryFilter filter, long afterId, long lastId) =>
        Select(
            row => new ArchivedChange
            {
                Id = row.GetInt64(0),
                Namespace = row.GetString(1),
                Kind = row.GetString(2),
                Name = row.GetString(3),
                Flags = row.GetInt32(4),
            },
            "min(id), namespace, kind, name, flags",
            filter,
            afterId,
            lastId,
            "GROUP BY namespace, kind, name"
        );

    public List<long> SecretsNotUnder(string keyId) =>
        [
            .. _file.Query(
                row => row.GetInt64(0),
                "SELECT id FROM changes WHERE kind = 'Secret' AND key_id <> ?1",
                keyId
            ),
        ];

    /// <summary>The revisions with the latest time up to this one, and those within the skew before it.</summary>
    public List<(long Revision, long Time)> RevisionsNear(long time, long skew) =>
        [
            .. _file.Query(
                row => (row.GetInt64(0) >> ChangeCodec.PositionBits, row.GetInt64(1)),
                """
                SELECT max(id), time FROM changes
                WHERE time BETWEEN (SELECT max(time) FROM changes WHERE time <= ?1) - ?2 AND ?1 GROUP BY time
                """,
                time,
                skew
            ),
        ];

    public long? FirstTime() => _file.Number("SELECT time FROM changes ORDER BY id LIMIT 1");

    public void Dispose() => _file.Dispose();

    static ArchivedChange RowOf(SqliteDataReader row) =>
        new()
        {
            Id = row.GetInt64(0),
            UnixMilliseconds = row.GetInt64(1),
            Author = row.GetString(2),
            Kind = row.GetString(3),
            Namespace = row.GetString(4),
            Name = row.GetString(5),
            Flags = row.GetInt32(6),
            KeyId = row.GetString(7),
            Content = UnsafeByteOperations.UnsafeWrap(row.GetFieldValue<byte[]>(8)),
            Stream = StreamOf(row, 9),
        };

    static HistoryStream StreamOf(SqliteDataReader row, int column) =>
        new()
        {
            Tier = (HistoryTier)row.GetInt32(column),
            Namespace = row.GetString(column + 1),
            Source = row.GetString(column + 2),
        };

    IEnumerable<T> Select<T>(
        Func<SqliteDataReader, T> read,
        string columns,
        HistoryFilter filter,
        long afterId,
        long lastId,
        string rest
    )
    {
        string?[] conditions =
        [
            "id > ?1 AND id <= ?2",
            filter.Namespace is null ? "?3 = ''" : "namespace IN (?3, '')",
            filter.Kind is null ? "?4 = ''" : "kind = ?4",
            filter.Name is null ? "?5 = ''" : "name = ?5",
            filter.SkipsStatus ? $"stream IN (SELECT id FROM streams WHERE tier <> {(int)HistoryTier.Status})" : null,
            filter.OnlyDeletions ? $"flags & {ChangeCodec.Deleted}" : null,
            filter.OnlyReplacedImages ? $"flags >= {ChangeCodec.ReplacesImages}" : null,
        ];

        // The planner would scan the range of ids, with all its content.
        var index =
            filter.OnlyReplacedImages ? "INDEXED BY images"
            : filter is { Namespace: null, Kind: null } && columns == "id" ? ""
            : "INDEXED BY by_object";
        return _file.Query(
            read,
            $"SELECT {columns} FROM changes {index} WHERE {string.Join(" AND ", conditions.OfType<string>())} {rest}",
            afterId,
            lastId,
            filter.Namespace ?? "",
            filter.Kind ?? "",
            filter.Name ?? ""
        );
    }

    long? IdOf(HistoryStream stream)
    {
        object[] name = [(int)stream.Tier, stream.Namespace, stream.Source];
        return _file.Number("SELECT id FROM streams WHERE tier = ?1 AND namespace = ?2 AND source = ?3", name)
            ?? _file.Number("INSERT INTO streams(tier, namespace, source) VALUES(?1, ?2, ?3) RETURNING id", name);
    }

    void ReadBounds() =>
        (Floor, Head, IsPartial) = _file
            .Query(
                row => ((row.GetInt64(0), row.GetInt64(1)), row.GetInt64(2), row.GetBoolean(3)),
                "SELECT floor, floor_time, head, is_partial FROM bounds"
            )
            .Single();
}
