using Google.Protobuf;
using Microsoft.Data.Sqlite;
using Orchestrator.Contracts;
using Orchestrator.Store.Archive;

namespace Orchestrator.ControlPlane.Telemetry;

/// <summary>A SQLite file that is open for one operation, so that it takes no memory between them and can be deleted.</summary>
static class TelemetryFile
{
    /// <summary>Runs an operation as one transaction.</summary>
    /// <param name="schema">For a write, which creates the file. Without it, a missing file skips the operation.</param>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    /// <exception cref="IOException">The disk fails or is full.</exception>
    public static void Use(string path, string? schema, Action<SqliteFile> operation)
    {
        if (schema is null && !File.Exists(path))
            return;
        DurableFile.CreatePrivateDirectory(Path.GetDirectoryName(path) ?? "");
        using SqliteFile file = new(path, busySeconds: 30);
        try
        {
            file.Open();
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
    }

    public static void Delete(string path)
    {
        File.Delete($"{path}-journal");
        File.Delete(path);
    }

    // Our statements are constant, so SQLITE_ERROR means that the schema is damaged. A damaged row has other types.
    static bool IsDamage(Exception failure) =>
        SqliteFile.IsCorrupt(failure)
        || failure
            is SqliteException { SqliteErrorCode: SQLitePCL.raw.SQLITE_ERROR or SQLitePCL.raw.SQLITE_CONSTRAINT }
                or InvalidProtocolBufferException
                or OverflowException
                or InvalidOperationException { Source: "Microsoft.Data.Sqlite" };
}
