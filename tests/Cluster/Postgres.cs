using System.Globalization;
using System.Text.RegularExpressions;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>The database of manifests/postgres.yaml, with pgbench on its node as the client.</summary>
sealed partial class Postgres(LanHost host, PodView pod)
{
    static string Programs => Testing.Clusters.Programs.PostgresDirectory;

    long _committed;

    public LanHost Host => host;

    public PodView Pod => pod;

    public static async Task<Postgres> StartAsync(TestCluster cluster, int scale = 1)
    {
        await cluster.OrchAsync("image", "import", await TestImage.Postgres.ArchiveAsync());
        await cluster.OrchAsync("apply", "-f", RepoRoot.Below("manifests", "postgres.yaml"));
        return await InitializeAsync(cluster, "postgres", scale: scale);
    }

    /// <summary>Waits for the database of an app, and creates pgbench's tables in it.</summary>
    public static async Task<Postgres> InitializeAsync(
        TestCluster cluster,
        string app,
        string @namespace = "default",
        int scale = 1
    )
    {
        var pod = Assert.Single(await PodView.ReadyAsync(cluster, app, 1, @namespace));
        var database = new Postgres(cluster.Hosts.Single(host => host.Name == pod.Node), pod);
        await cluster.HoldsAsync(database.AcceptsConnectionsAsync, $"{app} to accept connections");
        (await database.RunAsync("pgbench", "--initialize", "--quiet", $"--scale={scale}")).Succeeded();
        return database;
    }

    /// <summary>Commits transactions for this long, over one connection or one each. Fails if a connection breaks.</summary>
    public async Task LoadAsync(int seconds, bool reconnects = false) =>
        (await TryLoadAsync(seconds, reconnects)).Succeeded();

    public async Task<ShellResult> TryLoadAsync(int seconds, bool reconnects = false)
    {
        string[] pace = reconnects ? ["--connect", "--rate=2"] : ["--rate=20"];
        var run = await RunAsync("pgbench", ["--no-vacuum", .. pace, $"--time={seconds}"]);
        if (Processed().Match(run.Output) is { Success: true } count)
            Interlocked.Add(ref _committed, long.Parse(count.Groups[1].Value, CultureInfo.InvariantCulture));
        return run;
    }

    public async Task<bool> AcceptsConnectionsAsync() => (await RunAsync("pg_isready")).ExitCode == 0;

    /// <summary>Each transaction adds a row to the history. One whose reply was lost may be there too.</summary>
    public async Task AssertNoRowLostAsync(int unacknowledged = 0)
    {
        var rows = await RunAsync("psql", "-At", "-c", "select count(*) from pgbench_history");
        Assert.True(_committed > 0);
        Assert.InRange(
            long.Parse(rows.Succeeded().Output, CultureInfo.InvariantCulture),
            _committed,
            _committed + unacknowledged
        );
    }

    Task<ShellResult> RunAsync(string program, params IReadOnlyList<string> arguments) =>
        host.Namespace.TryAsync([
            "env",
            $"PGHOST={pod.Ip}",
            "PGUSER=postgres",
            "PGPASSWORD=change-me",
            $"{Programs}/{program}",
            .. arguments,
        ]);

    [GeneratedRegex(@"transactions actually processed: (\d+)")]
    private static partial Regex Processed();
}
