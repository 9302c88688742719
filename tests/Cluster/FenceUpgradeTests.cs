using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>Pods that an earlier release started keep its shim, and with it its fence.</summary>
[Trait("Run", "upgrade")]
[Collection("upgrade")] // the earlier shim gives the new daemon eight seconds, which a cluster starting beside it can take away
public sealed class FenceUpgradeTests
{
    [Fact]
    public async Task A_database_of_the_earlier_release_survives_the_upgrade_and_an_outage_after_it()
    {
        var earlier = Environment.GetEnvironmentVariable("ORCH_EARLIER")
            ?? throw new InvalidOperationException("./test.sh --upgrade=COMMIT builds the earlier orchd");
        await using var cluster = await TestCluster.StartAsync(earlier, hosts: 1, []);
        var host = cluster.Hosts[0];
        var database = await Postgres.StartAsync(cluster);
        await cluster.ApplyAsync(Given.StatefulSet("no-volume", replicas: 1, version: "1"));
        await PodView.ReadyAsync(cluster, "no-volume", 1);
        var processes = host.FirstProcesses();

        await host.StopAsync();
        host.Orchd = Programs.Orchd;
        cluster.Start(host);
        await database.LoadAsync(seconds: 15);
        await host.KillAsync();
        await database.LoadAsync(seconds: 15);

        Assert.Equal(processes, host.FirstProcesses());
        await database.AssertNoRowLostAsync();
    }
}
