using System.Globalization;
using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Telemetry;
using Orchestrator.Contracts.Time;
using Orchestrator.ControlPlane.Metrics;
using Orchestrator.Model.Outcomes;
using Orchestrator.ServerCore;
using Orchestrator.Store.Archive;

namespace Orchestrator.ControlPlane.Telemetry;

/// <summary>The series that a read wants. Each field that is set needs those before it.</summary>
/// <param name="Wants">Asked before a row's points are decoded.</param>
sealed record SeriesFilter(
    string? Kind = null,
    string? Namespace = null,
    string? Name = null,
    Func<SeriesKey, bool>? Wants = null
);

/// <summary>
/// This server's metrics, in a SQLite file for each UTC day, so that expiry, eviction and damage each cost one file.
/// Thread-safe; its methods block, and throw <see cref="IOException"/> if the disk fails.
/// </summary>
sealed class MetricsStore(ControlPlaneOptions options, TimeProvider clock)
{
    public const int MinutesPerDay = 1440;

    /// <summary>A row has the points of this many minutes. Each minute rewrites only the newest rows, which lie together.</summary>
    public const int ChunkMinutes = 15;

    const long MaxBytes = 4L << 30;

    const string Prefix = "metrics-v1-",
        Suffix = ".db";

    const string Schema = """
        CREATE TABLE IF NOT EXISTS minutes(minute INTEGER PRIMARY KEY, reporters INTEGER NOT NULL);
        CREATE TABLE IF NOT EXISTS series(chunk INTEGER, kind TEXT, namespace TEXT, name TEXT, part TEXT, points BLOB NOT NULL,
            PRIMARY KEY(chunk, kind, namespace, name, part)) WITHOUT ROWID
        """;

    // Protobuf messages are merged by concatenation. Of two points for one minute, a read takes the later.
    const string Append = """
        INSERT INTO series VALUES(?1, ?2, ?3, ?4, ?5, ?6)
        ON CONFLICT DO UPDATE SET points = CAST(points || excluded.points AS BLOB)
        """;

    static readonly int EpochDay = DateOnly.FromDateTime(DateTime.UnixEpoch).DayNumber;

    readonly Lock _lock = new();

    /// <summary>Rises when a damaged file is deleted, which the other servers may replace.</summary>
    public int Losses { get; private set; }

    string Directory =>
        options.TelemetryDirectory ?? throw new InvalidOperationException("this server stores no metrics");

    /// <summary>The days that have a file, as days since 1970, oldest first.</summary>
    public List<int> Days() =>
        [
            .. (
                System.IO.Directory.Exists(Directory)
                    ? System.IO.Directory.GetFiles(Directory, $"{Prefix}*{Suffix}")
                    : []
            )
                .Select(path => Path.GetFileName(path)[Prefix.Length..^Suffix.Length])
                .Select(text =>
                    DateOnly.TryParseExact(text, "O", CultureInfo.InvariantCulture, default, out var day)
                        ? day.DayNumber - EpochDay
                        : -1
                )
                .Where(day => day >= 0)
                .Order(),
        ];

    /// <summary>Adds points of one day, in one transaction.</summary>
    public void Write(int day, MetricsBatch batch)
    {
        if (IsDiskFull())
            return; // the minute is listed as unknown, and fetched from another server later

        // A second try, since the first may find the file damaged.
        for (var attempt = 0; attempt < 2; attempt++)
        {
            if (Use(day, Schema, file => Write(file, batch)))
                return;
        }
    }

    /// <summary>For each minute of a day, how many reporters it was made from, plus one; 0 if it is missing.</summary>
    public int[] Reporters(int day)
    {
        var reporters = new int[MinutesPerDay];
        var first = day * MinutesPerDay;
        Use(day, null, file =>
        {
            foreach (
                var row in file.Rows(
                    "SELECT minute, reporters FROM minutes WHERE minute BETWEEN ?1 AND ?2",
                    first,
                    first + MinutesPerDay - 1
                )
            )
                reporters[int.Clamp(row.GetInt32(0) - first, 0, MinutesPerDay - 1)] = row.GetInt32(1);
        });
        return reporters;
    }

    /// <summary>Null if it has none.</summary>
    public int? OldestMinute() =>
        Days()
            .Select(day =>
                Array.FindIndex(Reporters(day), count => count > 0) is >= 0 and var first
                    ? (day * MinutesPerDay) + first
                    : (int?)null
            )
            .FirstOrDefault(minute => minute is not null);

    /// <summary>Visits the points from one minute up to another, exclusive. Those of a series come oldest first.</summary>
    public void Read(int from, int to, SeriesFilter filter, Action<SeriesKey, MetricPoint> visit)
    {
        string?[] given = [filter.Kind, filter.Namespace, filter.Name];
        string[] columns = ["kind", "namespace", "name"];
        var values = given.TakeWhile(each => each is not null).OfType<string>().ToList();
        var sql =
            "SELECT kind, namespace, name, part, points FROM series WHERE chunk = ?1"
            + string.Concat(values.Select((_, index) => $" AND {columns[index]} = ?{index + 2}"));
        var latest = new MetricPoint?[ChunkMinutes];
        foreach (var day in Days().Where(day => day >= from / MinutesPerDay && day * MinutesPerDay < to))
            Use(day, null, file =>
            {
                var end = int.Min(to, (day + 1) * MinutesPerDay);
                for (var chunk = int.Max(from, day * MinutesPerDay) / ChunkMinutes; chunk * ChunkMinutes < end; chunk++)
                {
                    foreach (var row in file.Rows(sql, [chunk, .. values]))
                    {
                        SeriesKey key = new(row.GetString(0), row.GetString(1), row.GetString(2), row.GetString(3));
                        if (filter.Wants?.Invoke(key) == false)
                            continue;
                        Array.Clear(latest);
                        foreach (var point in MetricSeries.Parser.ParseFrom(row.GetFieldValue<byte[]>(4)).Points)
                        {
                            if (point.Minute / ChunkMinutes == chunk && point.Minute >= from && point.Minute < to)
                                latest[point.Minute % ChunkMinutes] = point;
                        }

                        foreach (var point in latest)
                        {
                            if (point is not null)
                                visit(key, point);
                        }
                    }
                }
            });
    }

    /// <summary>Deletes days that have expired, exceed its share of the disk, or would bring pods close to eviction.</summary>
    public void Trim()
    {
        var today = MetricPoints.MinuteOf(clock.GetUtcNow()) / MinutesPerDay;

        // Days in the future are of a clock that was wrong. Today stays: it is small, and shows what filled the disk.
        foreach (var day in Days().Where(day => day != today).OrderBy(day => day < today))
        {
            if (!HasExpired(day) && HasRoom(margin: 1))
                continue;
            lock (_lock)
                TelemetryFile.Delete(PathOf(day));
        }
    }

    public bool HasExpired(int day) =>
        day < 100_000
        && clock.HasElapsed(DateTimeOffset.UnixEpoch.AddDays(day + 1), options.Telemetry.MetricsRetention);

    /// <param name="margin">Above 1 to ask whether more would fit.</param>
    public bool HasRoom(double margin)
    {
        if (!System.IO.Directory.Exists(Directory))
            return true;
        var bytes = new DirectoryInfo(Directory).EnumerateFiles($"*{Suffix}").Sum(file => file.Length);
        return bytes * margin <= long.Min(new DriveInfo(Directory).TotalSize / 20, MaxBytes) && !IsDiskShort(margin);
    }

    /// <summary>It has half the headroom of a node's logs, which are larger and go first.</summary>
    public bool IsDiskShort(double margin = 1) =>
        System.IO.Directory.Exists(Directory)
        && new DriveInfo(Directory) is var disk
        && disk.AvailableFreeSpace
            < options.EvictionBytes(disk.TotalSize) + (TelemetryOptions.HeadroomBytes(disk.TotalSize) / 2 * margin);

    // What is freed then is the reserve of the Raft log.
    bool IsDiskFull() =>
        System.IO.Directory.Exists(Directory)
        && new DriveInfo(Directory) is var disk
        && disk.AvailableFreeSpace < long.Min(disk.TotalSize / 50, 64 << 20);

    static void Write(SqliteFile file, MetricsBatch batch)
    {
        foreach (var series in batch.Series)
        {
            var key = SeriesKey.Of(series);
            foreach (var chunk in series.Points.GroupBy(point => point.Minute / ChunkMinutes))
                file.Run(
                    Append,
                    chunk.Key,
                    key.Kind,
                    key.Namespace,
                    key.Name,
                    key.Part,
                    new MetricSeries { Points = { chunk } }.ToByteArray()
                );
        }

        foreach (var (minute, reporters) in batch.Reporters)
            file.Run("INSERT OR REPLACE INTO minutes VALUES(?1, ?2)", minute, reporters);
    }

    string PathOf(int day) =>
        Path.Combine(
            Directory,
            Prefix + DateOnly.FromDayNumber(EpochDay + day).ToString("O", CultureInfo.InvariantCulture) + Suffix
        );

    /// <returns>False if the file was damaged, and is deleted now.</returns>
    bool Use(int day, string? schema, Action<SqliteFile> operation)
    {
        lock (_lock)
        {
            try
            {
                TelemetryFile.Use(PathOf(day), schema, operation);
                return true;
            }
            catch (InvalidDataException damaged)
            {
                TelemetryFile.Delete(PathOf(day));
                Losses++;
                options.Outcomes.For(DependencyChecks.MetricsHistory, "a damaged file").Failed(damaged.Message);
                return false;
            }
        }
    }
}
