using Microsoft.Data.Sqlite;

namespace Orchestrator.Store.Archive;

/// <summary>A connection that prepares each statement once. Parameters are <c>?1</c>, <c>?2</c> and so on. Not thread-safe.</summary>
public sealed class SqliteFile(string path, int busySeconds) : IDisposable
{
    readonly SqliteConnection _connection = new(
        new SqliteConnectionStringBuilder { DataSource = path, Pooling = false }.ToString()
    );
    readonly Dictionary<string, SqliteCommand> _prepared = [];

    public bool IsInTransaction => SQLitePCL.raw.sqlite3_get_autocommit(_connection.Handle) == 0;

    public static bool IsCorrupt(Exception failure) =>
        failure is SqliteException { SqliteErrorCode: SQLitePCL.raw.SQLITE_CORRUPT or SQLitePCL.raw.SQLITE_NOTADB };

    public void Open() => _connection.Open();

    public void Run(string sql, params object?[] values) => Prepare(sql, values).ExecuteNonQuery();

    public long? Number(string sql, params object?[] values) => Prepare(sql, values).ExecuteScalar() as long?;

    /// <summary>Each row is valid until the next.</summary>
    public IEnumerable<SqliteDataReader> Rows(string sql, params object?[] values)
    {
        using var reader = Prepare(sql, values).ExecuteReader();
        while (reader.Read())
            yield return reader;
    }

    public IEnumerable<T> Query<T>(Func<SqliteDataReader, T> read, string sql, params object?[] values) =>
        Rows(sql, values).Select(read);

    public void Dispose()
    {
        foreach (var command in _prepared.Values)
            command.Dispose();
        _connection.Dispose();
    }

    SqliteCommand Prepare(string sql, object?[] values)
    {
        if (!_prepared.TryGetValue(sql, out var command))
        {
            _prepared[sql] = command = new(sql, _connection) { CommandTimeout = busySeconds };
            for (var number = 1; number <= values.Length; number++)
                command.Parameters.Add(new() { ParameterName = $"?{number}" });
        }

        for (var index = 0; index < values.Length; index++)
            command.Parameters[index].Value = values[index];
        return command;
    }
}
