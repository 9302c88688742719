using Orchestrator.Testing.Clusters;
using static Orchestrator.Cluster.FailoverChecks;

namespace Orchestrator.Cluster;

/// <summary>The daemon of a host is down or frozen while its containers run.</summary>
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

    [Fact]
    public async Task A_host_whose_daemon_stands_still_loses_its_pods_and_the_others_none()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.ApplyAsync(Given.StatefulSet("kept", replicas: 3, version: "1"));
        var before = await PodView.ReadyAsync(cluster, "kept", 3);
        Assert.Equal(3, before.Select(pod => pod.Node).Distinct().Count());
        var still = cluster.Hosts[0]; // the first server, which most agents begin with
        var others = cluster.Hosts.Where(host => host != still).ToList();
        var processes = others.SelectMany(host => host.FirstProcesses()).ToList();

        still.Pause();
        var moved = before.Single(pod => pod.Node == still.Name);
        await cluster.HoldsAsync(
            async () => await FoundAsync(moved.Name) is { Ready: true } pod && pod.Uid != moved.Uid,
            "its pod elsewhere"
        ); // later than fences fall where no server renews leases
        foreach (var pod in before.Where(pod => pod != moved))
            Assert.Equal(pod, await FoundAsync(pod.Name));
        Assert.Superset(processes.ToHashSet(), others.SelectMany(host => host.FirstProcesses()).ToHashSet());

        still.Resume();
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == 3, "the node's return");
        await cluster.HoldsAsync(
            () => Task.FromResult(still.Containers(moved.Uid).Count == 0),
            "the end of the pod that was replaced"
        );

        async Task<PodView?> FoundAsync(string name) =>
            (await PodView.OfAppAsync(cluster, "kept")).SingleOrDefault(pod => pod.Name == name);
    }
}
