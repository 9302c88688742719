using System.Globalization;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>
/// pgbench against the Service of manifests/postgres.yaml, started again whenever its connection breaks. It logs each
/// transaction when the database has acknowledged it.
/// </summary>
sealed class PgbenchLoad : IAsyncDisposable
{
    static string Programs => Testing.Clusters.Programs.PostgresDirectory;

    /// <summary>Ends the loop if the test itself is killed.</summary>
    const int MaxSeconds = 1800;

    readonly TestCluster _cluster;
    readonly IReadOnlyList<string> _environment;
    readonly string _logs;
    RunningProgram? _loop;
    long _rowsBefore;

    PgbenchLoad(TestCluster cluster, LanHost client, string address)
    {
        _cluster = cluster;
        _environment = client.Namespace.Enter("env", $"PGHOST={address}", "PGUSER=postgres", "PGPASSWORD=change-me");
        _logs = Directory.CreateDirectory($"{cluster.Lan.Directory}/pgbench-{Guid.NewGuid():N}").FullName;
    }

    /// <param name="rate">Transactions a second. It tries to reconnect a tenth as often.</param>
    public static async Task<PgbenchLoad> StartAsync(TestCluster cluster, LanHost client, int rate = 200)
    {
        var service = await cluster.OrchAsync("get", "service", "postgres", "-o", "jsonpath={.spec.clusterIP}");
        PgbenchLoad load = new(cluster, client, service.Output.Trim());
        await cluster.HoldsAsync(load.AcceptsConnectionsAsync, "the database's Service");
        load._rowsBefore = await load.RowsAsync();
        load._loop = RunningProgram.Start([
            .. load._environment,
            "PGCONNECT_TIMEOUT=2",
            "bash",
            "-c",
            $"""
            cd {load._logs}
            while [ ! -e stop ] && [ $SECONDS -lt {MaxSeconds} ]; do
              {Programs}/pgbench --no-vacuum --rate={rate} --time=3 --log --log-prefix=log-$((++run)) >/dev/null 2>&1 || sleep {10_000
                / rate}e-3
            done
            """,
        ]);
        await load.ProgressAsync();
        return load;
    }

    /// <returns>The longest time between two acknowledged transactions.</returns>
    public async Task<TimeSpan> StopAfterProgressAsync()
    {
        await ProgressAsync();
        await DisposeAsync();
        var times = Runs().SelectMany(run => run).Order().ToList();
        return TimeSpan.FromMicroseconds(times.Zip(times.Skip(1), (earlier, later) => later - earlier).Max());
    }

    /// <summary>Each transaction adds a row. One whose response was lost with its connection may be there too.</summary>
    /// <returns>How many were acknowledged.</returns>
    public async Task<long> AssertNoRowLostAsync()
    {
        var runs = Runs().Where(run => run.Count > 0).ToList();
        var acknowledged = runs.Sum(run => run.Count);
        Assert.InRange(await RowsAsync() - _rowsBefore, acknowledged, acknowledged + runs.Count);
        await AssertConsistentAsync();
        return acknowledged;
    }

    /// <summary>Each transaction adds one amount to four tables, so their sums are equal at any one instant.</summary>
    public async Task AssertConsistentAsync() =>
        Assert.Equal(
            1,
            await QueryAsync(
                "select count(*) from (select sum(delta) from pgbench_history union select sum(abalance) from pgbench_accounts "
                    + "union select sum(tbalance) from pgbench_tellers union select sum(bbalance) from pgbench_branches) sums"
            )
        );

    public async Task<bool> AcceptsConnectionsAsync() =>
        (await Shell.TryAsync([.. _environment, $"{Programs}/pg_isready"])).ExitCode == 0;

    public async Task<long> QueryAsync(string sql) =>
        long.Parse(
            (await Shell.RunAsync([.. _environment, $"{Programs}/psql", "-At", "-c", sql])).Output,
            CultureInfo.InvariantCulture
        );

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _loop, null) is not { } loop)
            return;
        await using (loop)
        {
            await File.WriteAllTextAsync($"{_logs}/stop", "");
            await loop.EndedAsync(TimeSpan.FromMinutes(1));
        }
    }

    Task<long> RowsAsync() => QueryAsync("select count(*) from pgbench_history");

    Task ProgressAsync()
    {
        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() * 1000;
        return _cluster.HoldsAsync(
            () => Task.FromResult(Runs().Any(run => run.Exists(time => time > now))),
            "a transaction"
        );
    }

    // A line is: client, number, latency, script, seconds, microseconds, lag. The last one may be incomplete.
    IEnumerable<List<long>> Runs() =>
        Directory
            .GetFiles(_logs, "log-*")
            .Select(log =>
                File.ReadLines(log)
                    .Select(line => line.Split(' '))
                    .Where(words => words.Length == 7)
                    .Select(words =>
                        (long.Parse(words[4], CultureInfo.InvariantCulture) * 1_000_000)
                        + long.Parse(words[5], CultureInfo.InvariantCulture)
                    )
                    .ToList()
            );
}
