using System.Globalization;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>Varies <see cref="VolumeOperationTests"/> with PostgreSQL, an S3 server and killed daemons.</summary>
public sealed class DatabaseMoveTests
{
    const string Claim = "data-postgres-0";

    /// <summary>pgbench's scale factor, about 15 MB each. <c>./bench.sh volumes</c> sets it.</summary>
    static readonly int Scale = int.Parse(
        Environment.GetEnvironmentVariable("ORCH_PGBENCH_SCALE") ?? (Cases.Full ? "5" : "1"),
        CultureInfo.InvariantCulture
    );

    /// <summary>Transactions a second.</summary>
    static readonly int Rate = Scale > 1 ? 200 : 25;

    [Fact]
    public async Task PostgreSQL_is_drained_under_load_and_moved_under_faults_without_a_lost_row_and_restored_from_S3_after_its_node_is_destroyed()
    {
        await using var cluster = await TestCluster.StartAsync(hosts: 3);
        var first = (await Postgres.StartAsync(cluster, Scale)).Host;
        await using (var load = await PgbenchLoad.StartAsync(cluster, first, Rate))
        {
            Figures.Note("database, MB", await load.QueryAsync("select pg_database_size('postgres') / 1000000"));
            var plan = await cluster.OrchAsync("plan", "drain", first.Name, "--move-volumes");
            Assert.Matches($@"claim default/{Claim}: {first.Name} -> s\d, [\d.]+ [MG]iB to copy", plan.Output);
            Assert.DoesNotContain("would wait", plan.Output, StringComparison.Ordinal);

            await cluster.OrchAsync("drain", first.Name, "--move-volumes");

            Figures.Note("downtime of a drain, s", (await load.StopAfterProgressAsync()).TotalSeconds);
            Figures.Note("committed rows", await load.AssertNoRowLostAsync());
            Figures.Note("from eviction until the switch, s", await PauseSecondsAsync(cluster, "volumemoves"));
        }

        Assert.NotEqual(first, await HostAsync(cluster));
        await cluster.OrchAsync("uncordon", first.Name);
        await KillSourceTargetAndLeaderDuringMovesAsync(cluster);

        var second = await HostAsync(cluster);
        await using var s3 = await S3Server.StartAsync(cluster);
        await using var client = await PgbenchLoad.StartAsync(
            cluster,
            cluster.Hosts.First(host => host != second),
            Rate
        );
        var before = await client.QueryAsync("select count(*) from pgbench_history");
        await cluster.OrchAsync("volume", "backup", Claim, "--pre-hook", "psql -c checkpoint", "--max-pause", "60");
        Figures.Note("pause of a backup, s", await PauseSecondsAsync(cluster, "volumebackups"));
        await client.StopAfterProgressAsync();

        await second.CutPowerAsync();
        await cluster.MissedAsync(second);
        await cluster.OrchAsync("node", "rm", second.Name);
        await cluster.OrchAsync("volume", "restore", Claim, "--overwrite");

        Assert.NotEqual(second, await HostAsync(cluster));
        await cluster.HoldsAsync(client.AcceptsConnectionsAsync, "the restored database");
        Assert.InRange(await client.QueryAsync("select count(*) from pgbench_history"), before, long.MaxValue);
        await client.AssertConsistentAsync();
        Assert.All(cluster.Hosts, host => Assert.DoesNotContain(S3Server.Secrets, host.LogText().Contains));
    }

    static async Task KillSourceTargetAndLeaderDuringMovesAsync(TestCluster cluster)
    {
        await using var load = await PgbenchLoad.StartAsync(cluster, cluster.Hosts[0], Rate);
        string[] victims = ["leader", "target", "source"],
            phases = ["copying ", "stopping", "copying the last"];

        // Three rounds have every victim and every phase, and nine have every pair.
        for (var round = 0; round < Cases.Or(3, 9); round++)
        {
            var (victim, phase) = (victims[round % 3], phases[(round + (round / 3)) % 3]);
            var source = await HostAsync(cluster);
            var leader = await cluster.SomeLeaderAsync();
            var target = cluster.Hosts.First(host => host != source && host != leader);
            var killed = victim switch
            {
                "source" => source,
                "target" => target,
                _ => leader,
            };
            await using var move = RunningProgram.Start(
                cluster.OrchCommand(["volume", "move", Claim, "--to", target.Name])
            );
            await Eventually.HoldsAsync(
                () => move.HasEnded || move.Output.Contains(phase, StringComparison.Ordinal),
                phase,
                () => move.Output
            );

            await killed.KillAsync();
            cluster.Start(killed);

            Assert.True(await move.EndedAsync(TimeSpan.FromMinutes(5)) == 0, $"{victim} at {phase}: {move.Output}");
            Figures.Note($"{victim} killed at '{phase}': interruptions", move.Output.Split("interrupted").Length - 1);
            await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync(killed) == 3, "all nodes");
            Assert.Equal(target, await HostAsync(cluster));
            await cluster.HoldsAsync(
                () =>
                    Task.FromResult(
                        cluster.Hosts.Sum(host =>
                            Directory.GetDirectories($"{host.DataDirectory}/agent/claims", "*pvc-*").Length
                        ) == 1
                    ),
                "the other copies to be deleted"
            );
        }

        await load.StopAfterProgressAsync();
        await load.AssertNoRowLostAsync();
    }

    static async Task<LanHost> HostAsync(TestCluster cluster)
    {
        var pod = Assert.Single(await PodView.ReadyAsync(cluster, "postgres", 1));
        return cluster.Hosts.Single(host => host.Name == pod.Node);
    }

    static async Task<double> PauseSecondsAsync(TestCluster cluster, string kind) =>
        (long)Assert.Single(await cluster.ListAsync(kind))["status"]!["pauseMilliseconds"]! / 1000.0;
}
