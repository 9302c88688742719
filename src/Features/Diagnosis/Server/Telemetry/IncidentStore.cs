using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Time;
using Orchestrator.Model.Outcomes;
using Orchestrator.ServerCore;
using Orchestrator.Store.Archive;

namespace Orchestrator.ControlPlane.Telemetry;

/// <summary>
/// This server's incidents and marks, in one SQLite file. Writes can be repeated and reordered, since the later state
/// of an incident wins. Thread-safe; its methods block, and throw <see cref="IOException"/> if the disk fails.
/// </summary>
sealed class IncidentStore(ControlPlaneOptions options, TimeProvider clock)
{
    /// <summary>Of incidents, and of marks. A namespace that flaps or deploys without pause loses only its own.</summary>
    public const int MaxPerNamespace = 2000;

    const int MaxRecords = 40_000;

    const string Schema = """
        CREATE TABLE IF NOT EXISTS records(id TEXT PRIMARY KEY, is_mark INTEGER, namespace TEXT, start INTEGER, finish INTEGER,
            is_open INTEGER, content BLOB NOT NULL)
        """;

    const string Upsert = """
        INSERT INTO records VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7)
        ON CONFLICT DO UPDATE SET finish = ?5, is_open = ?6, content = ?7 WHERE ?5 > finish OR (?5 = finish AND ?6 < is_open)
        """;

    readonly Lock _lock = new();

    /// <inheritdoc cref="MetricsStore.Losses"/>
    public int Losses { get; private set; }

    string Path =>
        System.IO.Path.Combine(
            options.TelemetryDirectory ?? throw new InvalidOperationException("this server stores no incidents"),
            "incidents-v1.db"
        );

    public void Write(IncidentBatch batch)
    {
        for (var attempt = 0; attempt < 2; attempt++)
        {
            if (Use(Schema, file => Write(file, batch)))
                return;
        }
    }

    /// <summary>Those that overlap a range, oldest first. One that is not resolved lasts until now.</summary>
    public List<Incident> Incidents(long since, long until, Func<Incident, bool> wanted) =>
        Read(isMark: false, since, until, Incident.Parser, each => each.Subject is not null && wanted(each));

    public List<Incident> Open() => Incidents(long.MaxValue, long.MaxValue, _ => true);

    public List<TimeMark> Marks(long since, long until, Func<TimeMark, bool> wanted) =>
        Read(isMark: true, since, until, TimeMark.Parser, each => each.Object is not null && wanted(each));

    public void Trim()
    {
        var cutoff = (clock as JournaledTime)?.Journal.Cutoff(options.Telemetry.MetricsRetention)
            ?? clock.GetUtcNow() - options.Telemetry.MetricsRetention;
        Use(null, file =>
        {
            file.Run("DELETE FROM records WHERE finish < ?1", cutoff.ToUnixTimeMilliseconds());
            file.Run(
                """
                DELETE FROM records WHERE rowid IN (SELECT rowid FROM (
                    SELECT rowid, row_number() OVER (PARTITION BY is_mark, namespace ORDER BY finish DESC) AS age FROM records) WHERE age > ?1)
                """,
                MaxPerNamespace
            );
            file.Run(
                "DELETE FROM records WHERE rowid IN (SELECT rowid FROM records ORDER BY finish DESC LIMIT -1 OFFSET ?1)",
                MaxRecords
            );
        });
    }

    static void Write(SqliteFile file, IncidentBatch batch)
    {
        foreach (var each in batch.Incidents)
            file.Run(
                Upsert,
                $"{each.Name} {IdOf(each.Subject)} {each.StartMilliseconds}",
                false,
                each.Subject.Namespace,
                each.StartMilliseconds,
                each.EndMilliseconds,
                !each.Resolved,
                each.ToByteArray()
            );
        foreach (var each in batch.Marks)
            file.Run(
                Upsert,
                $"{each.Type:D} {IdOf(each.Object)} {each.Milliseconds} {each.Revision} {each.Pod} {each.Container}",
                true,
                each.Object.Namespace,
                each.Milliseconds,
                each.Milliseconds,
                false,
                each.ToByteArray()
            );
    }

    static string IdOf(ObjectName name) => $"{name.Kind}/{name.Namespace}/{name.Name}";

    List<T> Read<T>(bool isMark, long since, long until, MessageParser<T> parser, Func<T, bool> wanted)
        where T : IMessage<T>
    {
        const string Select =
            "SELECT content FROM records WHERE is_mark = ?1 AND (finish >= ?2 OR is_open) AND start < ?3 ORDER BY start";
        List<T> found = [];
        Use(null, file =>
            found.AddRange(
                file.Rows(Select, isMark, since, until)
                    .Select(row => parser.ParseFrom(row.GetFieldValue<byte[]>(0)))
                    .Where(wanted)
            )
        );
        return found;
    }

    bool Use(string? schema, Action<SqliteFile> operation)
    {
        lock (_lock)
        {
            try
            {
                TelemetryFile.Use(Path, schema, operation);
                return true;
            }
            catch (InvalidDataException damaged)
            {
                TelemetryFile.Delete(Path);
                Losses++;
                options.Outcomes.For(DependencyChecks.MetricsHistory, "a damaged file").Failed(damaged.Message);
                return false;
            }
        }
    }
}
