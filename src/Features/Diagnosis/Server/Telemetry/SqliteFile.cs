using Google.Protobuf;
using Microsoft.Data.Sqlite;
using Orchestrator.Contracts;

namespace Orchestrator.ControlPlane.Telemetry;

/// <summary>A SQLite file that is open for one operation, so that it takes no memory between them and can be deleted.</summary>
sealed class SqliteFile
{
    readonly SqliteConnection _connection;
    readonly Dictionary<string, SqliteCommand> _prepared = [];

    SqliteFile(SqliteConnection connection) => _connection = connection;

    /// <summary>Runs an operation as one transaction.</summary>
    /// <param name="schema">For a write, which creates the file. Without it, a missing file skips the operation.</param>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    /// <exception cref="IOException">The disk fails or is full.</exception>
    public static void Use(string path, string? schema, Action<SqliteFile> operation)
    {
        if (schema is null && !File.Exists(path))
            return;
        DurableFile.CreatePrivateDirectory(Path.GetDirectoryName(path) ?? "");
        using SqliteConnection connection = new(
            new SqliteConnectionStringBuilder { DataSource = path, Pooling = false }.ToString()
        );
        SqliteFile file = new(connection);
        try
        {
            connection.Open();
            file.Run($"PRAGMA cache_size = -256; PRAGMA temp_store = MEMORY; BEGIN; {schema}");

            // A crash or a full disk may have interrupted the first write.
            if (schema is not null || file.Rows("SELECT 1 FROM sqlite_schema").Any())
                operation(file);
            file.Run("COMMIT");
        }
        catch (Exception failure) when (IsDamage(failure))
        {
            throw new InvalidDataException($"{Path.GetFileName(path)} is damaged: {failure.Message}", failure);
        }
        catch (SqliteException failure)
        {
            throw new IOException($"{Path.GetFileName(path)}: {failure.Message}", failure);
        }
        finally
        {
            foreach (var command in file._prepared.Values)
                command.Dispose();
        }
    }

    public static void Delete(string path)
    {
        File.Delete($"{path}-journal");
        File.Delete(path);
    }

    public void Run(string sql, params object[] values) => Prepare(sql, values).ExecuteNonQuery();

    /// <summary>Each row is valid until the next.</summary>
    public IEnumerable<SqliteDataReader> Rows(string sql, params object[] values)
    {
        using var reader = Prepare(sql, values).ExecuteReader();
        while (reader.Read())
            yield return reader;
    }

    // Our statements are constant, so SQLITE_ERROR means that the schema is damaged. A damaged row has other types.
    static bool IsDamage(Exception failure) =>
        failure
            is SqliteException
                {
                    SqliteErrorCode: SQLitePCL.raw.SQLITE_CORRUPT
                        or SQLitePCL.raw.SQLITE_NOTADB
                        or SQLitePCL.raw.SQLITE_ERROR
                        or SQLitePCL.raw.SQLITE_CONSTRAINT
                }
                or InvalidProtocolBufferException
                or OverflowException
                or InvalidOperationException { Source: "Microsoft.Data.Sqlite" };

    SqliteCommand Prepare(string sql, object[] values)
    {
        if (!_prepared.TryGetValue(sql, out var command))
        {
            _prepared[sql] = command = _connection.CreateCommand();
            command.CommandText = sql;
            for (var number = 1; number <= values.Length; number++)
                command.Parameters.Add(new() { ParameterName = $"?{number}" });
        }

        foreach (var (index, value) in values.Index())
            command.Parameters[index].Value = value;
        return command;
    }
}
