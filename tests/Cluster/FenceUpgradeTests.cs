using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>Pods that an earlier release started keep its shim, and with it its fence.</summary>
[Trait("Run", "upgrade")]
[Collection("upgrade")] // the earlier shim gives the new daemon eight seconds, which a cluster starting beside it can take away
public sealed class FenceUpgradeTests
{
    internal static string Earlier =>
        Environment.GetEnvironmentVariable("ORCH_EARLIER")
        ?? throw new InvalidOperationException("./test.sh --upgrade=COMMIT builds the earlier orchd");

    [Fact]
    public async Task A_database_of_the_earlier_release_survives_the_upgrade_and_an_outage_after_it()
    {
        await using var cluster = await TestCluster.StartAsync(Earlier, hosts: 1, []);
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
        await database.LoadAsync(seconds: 35); // longer than a fence

        Assert.Equal(processes, host.FirstProcesses());
        await database.AssertNoRowLostAsync();
    }

    [Fact]
    public async Task A_cut_off_pod_has_ended_before_a_leader_of_the_other_release_replaces_it()
    {
        await using var cluster = await TestCluster.StartAsync(Earlier, hosts: 3, []);
        await UpgradeAsync(cluster.Hosts[2]);
        await cluster.ApplyAsync(Given.StatefulSet("once", replicas: 3, version: "1"));
        await CutOffAsync(cluster.Hosts[2]);
        await UpgradeAsync(cluster.Hosts[1]);
        await CutOffAsync(cluster.Hosts[0]);

        async Task UpgradeAsync(LanHost host)
        {
            await host.StopAsync();
            host.Orchd = Programs.Orchd;
            cluster.Start(host);
            await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync(host) == 3, $"{host.Name} to return");
        }

        async Task CutOffAsync(LanHost host)
        {
            var pod = (await PodView.ReadyAsync(cluster, "once", 3)).First(each => each.Node == host.Name);
            Assert.NotEmpty(host.Containers(pod.Uid));
            await cluster.Lan.ConnectAsync(host, connected: false);
            await cluster.HoldsAsync(
                async () =>
                    await cluster.TryOrchAtAsync(cluster.Hosts[1], "get", "pod", pod.Name, "-o", "json")
                        is { ExitCode: 0 } found
                    && !found.Output.Contains(pod.Uid, StringComparison.Ordinal),
                $"the replacement of {pod.Name}"
            );
            Assert.Empty(host.Containers(pod.Uid));
            await cluster.Lan.ConnectAsync(host, connected: true);
        }
    }
}
