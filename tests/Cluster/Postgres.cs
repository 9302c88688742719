using System.Globalization;
using System.Text.RegularExpressions;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>The database of manifests/postgres.yaml, with pgbench on its node as the client.</summary>
sealed partial class Postgres(LanHost host, PodView pod)
{
    const string Programs = "/usr/lib/postgresql/15/bin";

    long _committed;

    public LanHost Host => host;

    public PodView Pod => pod;

    public static async Task<Postgres> StartAsync(TestCluster cluster, int scale = 1)
    {
        await cluster.OrchAsync("image", "import", await TestImage.Postgres.ArchiveAsync());
        await cluster.OrchAsync("apply", "-f", RepoRoot.Below("manifests", "postgres.yaml"));
        var pod = Assert.Single(await PodView.ReadyAsync(cluster, "postgres", 1));
        var database = new Postgres(cluster.Hosts.Single(host => host.Name == pod.Node), pod);
        (await database.RunAsync("pgbench", "--initialize", "--quiet", $"--scale={scale}")).Succeeded();
        return database;
    }

    /// <summary>Commits transactions over one connection for this long. Fails if the connection breaks.</summary>
    public async Task LoadAsync(int seconds) => (await TryLoadAsync(seconds)).Succeeded();

    public async Task<ShellResult> TryLoadAsync(int seconds)
    {
        var run = await RunAsync("pgbench", "--no-vacuum", "--rate=20", $"--time={seconds}");
        if (Processed().Match(run.Output) is { Success: true } count)
            _committed += long.Parse(count.Groups[1].Value, CultureInfo.InvariantCulture);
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
