using static Orchestrator.Cluster.FailoverChecks;

namespace Orchestrator.Cluster;

/// <summary>A host loses its power or its network, and comes back.</summary>
public sealed class HostLossTests(DefaultCluster reusable) : IClassFixture<DefaultCluster>
{
    [Fact]
    public async Task The_pods_of_a_host_without_power_run_elsewhere_and_its_return_leaves_no_double()
    {
        var cluster = await reusable.ResetAsync();
        await cluster.ApplyAsync(Given.Site("moving", replicas: 3));
        await cluster.ApplyAsync(Given.DaemonSet("everywhere"));
        var before = await PodView.ReadyAsync(cluster, "moving", 3);
        Assert.Equal(3, before.Select(pod => pod.Node).Distinct().Count());
        var dead = cluster.Hosts[1];

        await dead.CutPowerAsync();
        await cluster.HoldsAsync(
            async () => await cluster.ReadyNodesAsync() == 2,
            "the loss of the node to be noticed"
        );
        var after = await ElsewhereAsync(cluster, "moving", dead);

        Assert.Superset(
            before.Where(pod => pod.Node != dead.Name).Select(pod => pod.Uid).ToHashSet(),
            after.Select(pod => pod.Uid).ToHashSet()
        );
        foreach (var host in cluster.Hosts.Where(host => host != dead))
            await cluster.HoldsAsync(
                async () => await cluster.StatusOfPageAsync(host, "moving.example") == "200",
                $"the page through {host.Name}"
            );

        await cluster.Lan.ConnectAsync(dead, connected: true);
        cluster.Start(dead);
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == 3, "the node's return");
        var settled = await PodView.ReadyAsync(cluster, "moving", 3);
        Assert.Equal(before.Select(pod => pod.Uid).Order(), settled.Select(pod => pod.Uid).Order());
        await SubstitutesEndAsync(cluster, before, after);
        await PodView.ReadyAsync(cluster, "everywhere", 3);
    }

    [Fact]
    public async Task At_no_revision_does_a_host_that_is_lost_again_and_again_cost_more_pods_than_it_had_or_get_more_than_one_substitute_each()
    {
        var cluster = await reusable.ResetAsync();
        await cluster.ApplyAsync(Given.Site("flapping", replicas: 3));
        var pods = await PodView.ReadyAsync(cluster, "flapping", 3);
        var leader = await cluster.SomeLeaderAsync();
        var host = cluster.Hosts.First(each => each != leader);
        var its = pods.Where(pod => pod.Node == host.Name).ToList();
        Assert.NotEmpty(its);
        var first = await RevisionAsync(cluster);

        foreach (var powerless in (bool[])[false, true, false])
        {
            await (powerless ? host.CutPowerAsync() : cluster.Lan.ConnectAsync(host, connected: false));
            await cluster.MissedAsync(host);
            await cluster.Lan.ConnectAsync(host, connected: true);
            if (powerless)
                cluster.Start(host);
            await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == 3, "the node's return");
        }

        var after = await PodView.ReadyAsync(cluster, "flapping", 3);
        await cluster.HoldsAsync(
            () => Task.FromResult(cluster.Hosts.Sum(each => each.FirstProcesses().Count) == 3),
            "no container but theirs"
        );
        Assert.Equal(pods.Select(pod => pod.Uid).ToHashSet(), after.Select(pod => pod.Uid).ToHashSet());
        await AssertAlwaysAsync(cluster, "flapping", first, least: 3 - its.Count, most: 3 + its.Count);
    }

    [Fact]
    public async Task A_host_that_is_only_cut_off_keeps_its_pods_and_their_substitutes_go_without_a_failed_request()
    {
        var cluster = await reusable.ResetAsync();
        await cluster.ApplyAsync(Given.Site("parted", replicas: 3));
        await cluster.ApplyAsync(Given.DaemonSet("stays"));
        var before = await PodView.ReadyAsync(cluster, "parted", 3);
        var daemons = await PodView.ReadyAsync(cluster, "stays", 3);
        var alone = cluster.Hosts[2];
        var its = before.Single(pod => pod.Node == alone.Name);

        await cluster.Lan.ConnectAsync(alone, connected: false);
        var meanwhile = await ElsewhereAsync(cluster, "parted", alone);
        Assert.NotEmpty(alone.Containers(its.Uid));
        await cluster.HoldsAsync(
            async () =>
                (await cluster.TryOrchAsync("why", $"pod/{its.Name}")).Output.Contains(
                    "unless it returns, the pod is evicted at",
                    StringComparison.Ordinal
                ),
            "orch why to name the time of the eviction"
        );
        await cluster.HoldsAsync(
            async () => await cluster.StatusOfPageAsync(cluster.Hosts[0], "parted.example") == "200",
            "the page"
        );

        await cluster.Lan.ConnectAsync(alone, connected: true);
        var ending = SubstitutesEndAsync(cluster, before, meanwhile);
        while (await Task.WhenAny(ending, Task.Delay(50)) != ending)
            Assert.Equal("200", await cluster.StatusOfPageAsync(cluster.Hosts[0], "parted.example"));
        await ending;
        Assert.Equal(Lives(before), Lives(await PodView.ReadyAsync(cluster, "parted", 3)));
        Assert.Equal(Lives(daemons), Lives(await PodView.ReadyAsync(cluster, "stays", 3))); // a DaemonSet's is nobody else's to replace
        await cluster.HoldsAsync(
            async () => await cluster.StatusOfPageAsync(alone, "parted.example") == "200",
            "the page through the returned host"
        );
    }
}
