using Orchestrator.Testing.Clusters;
using static Orchestrator.Cluster.FailoverChecks;

namespace Orchestrator.Cluster;

/// <summary>The daemon of a host is down while its containers run.</summary>
public sealed class DaemonOutageTests
{
    [Fact]
    public async Task A_host_keeps_its_pods_through_a_restart_of_orchd_that_outlasts_its_lease_but_only_while_it_answers()
    {
        await using var cluster = await TestCluster.StartAsync(options: ["--restart-grace", "600"]);
        await cluster.ApplyAsync(Given.Site("awaited", replicas: 3));
        var before = await PodView.ReadyAsync(cluster, "awaited", 3);
        var host = cluster.Hosts.Single(each => each.Name == before[0].Node);
        var processes = host.FirstProcesses();

        await host.KillAsync();
        await cluster.MissedAsync(host);
        cluster.Start(host);
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == 3, "the node's return");
        Assert.Equal(Lives(before), Lives(await PodView.ReadyAsync(cluster, "awaited", 3)));
        Assert.Equal(processes, host.FirstProcesses());

        await host.KillAsync();
        await cluster.MissedAsync(host);
        await host.CutPowerAsync();
        await ElsewhereAsync(cluster, "awaited", host);
    }
}
