using System.Collections.Concurrent;
using System.Diagnostics;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using static Orchestrator.Cluster.FailoverChecks;

namespace Orchestrator.Cluster;

/// <summary>What is left of a cluster goes on when a part of it dies.</summary>
[Collection(OnTheReusableCluster.Name)]
public sealed class FailoverTests(DefaultCluster reusable)
{
    [Fact]
    public async Task No_acknowledged_change_is_lost_when_the_leader_is_killed_amid_changes()
    {
        const int Writers = 3;
        const int Before = 20; // acknowledged changes until the leader dies, and as many after its successor has taken over
        var cluster = await reusable.ResetAsync();
        var leader = await cluster.SomeLeaderAsync();
        var acknowledged = new ConcurrentDictionary<string, bool>();
        using var over = new CancellationTokenSource();
        var writing = Enumerable.Range(1, Writers).Select(writer => WriteAsync(writer)).ToList();

        await cluster.HoldsAsync(() => Task.FromResult(acknowledged.Count >= Before), "changes before the leader's end");
        await leader.KillAsync();
        var atDeath = acknowledged.Count;
        await cluster.HoldsAsync(() => Task.FromResult(acknowledged.Count >= atDeath + Before), "changes after the leader's end");
        await over.CancelAsync();
        await Task.WhenAll(writing);

        Assert.NotEqual(leader, await cluster.SomeLeaderAsync());
        foreach (var survivor in cluster.Hosts.Where(host => host != leader)) Assert.Empty(await MissingAsync(survivor));

        cluster.Start(leader);
        await cluster.HoldsAsync(async () => (await cluster.TryOrchAtAsync(leader, "version")).ExitCode == 0, "the killed server's return");
        Assert.Empty(await MissingAsync(leader));

        async Task WriteAsync(int writer)
        {
            for (var number = 1; !over.IsCancellationRequested; number++)
            {
                var name = $"written-{writer}-{number}";
                if ((await cluster.TryApplyAsync(Given.Service(name))).ExitCode == 0) acknowledged[$"service/{name}"] = true;
            }
        }

        async Task<IReadOnlyList<string>> MissingAsync(LanHost server)
        {
            var there = (await cluster.TryOrchAtAsync(server, "get", "services", "-o", "name")).Succeeded().Lines;
            return [.. acknowledged.Keys.Except(there)];
        }
    }

    [Fact]
    public async Task A_host_that_answers_gets_substitutes_when_its_orchd_does_not_come_back_and_can_be_drained()
    {
        var cluster = await reusable.ResetAsync();
        await cluster.ApplyAsync(Given.Site("left", replicas: 3));
        var pods = await PodView.ReadyAsync(cluster, "left", 3);
        var host = cluster.Hosts.Single(each => each.Name == pods[0].Node);

        await host.KillAsync();
        await ElsewhereAsync(cluster, "left", host);

        // Nobody is there to say that they have ended.
        var other = cluster.Hosts.First(each => each != host);
        var drained = (await cluster.OrchAsync("drain", host.Name, other.Name, "--timeout", "60s")).Lines;
        Assert.Equal([$"node/{host.Name} cordoned", $"node/{other.Name} cordoned"], drained.Take(2));
        Assert.Contains(drained, line => line.StartsWith($"pod/{pods[0].Name} is abandoned", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Every_orchd_killed_at_once_comes_back_with_what_was_acknowledged_and_no_container_has_noticed()
    {
        var cluster = await reusable.ResetAsync();
        await cluster.ApplyAsync(Given.Site("staying", replicas: 3));
        var before = await PodView.ReadyAsync(cluster, "staying", 3);
        await cluster.HoldsAsync(async () => await cluster.StatusOfPageAsync(cluster.Hosts[0], "staying.example") == "200", "the page");
        var processes = cluster.Hosts.SelectMany(host => host.FirstProcesses()).ToList();
        Assert.Equal(3, processes.Count);
        for (var round = 0; round < Cases.Or(1, 3); round++)
        {
            await cluster.HoldsAsync(async () => (await cluster.TryApplyAsync(Given.Service($"acknowledged-{round}"))).ExitCode == 0, "a change before");
            await Task.WhenAll(cluster.Hosts.Select(host => host.KillAsync()));
            var clock = Stopwatch.StartNew();
            foreach (var host in cluster.Hosts) cluster.Start(host);

            foreach (var host in cluster.Hosts) await cluster.HoldsAsync(async () => await cluster.StatusOfPageAsync(host, "staying.example") == "200", $"the page through {host.Name}");
            await cluster.HoldsAsync(async () => (await cluster.TryApplyAsync(Given.Service($"after-{round}"))).ExitCode == 0, "a change");
            Figures.Note("from a cold start to pages and a write", clock.Elapsed.TotalSeconds);
            await cluster.OrchAsync("get", "service", $"acknowledged-{round}");
            foreach (var pod in before) await cluster.HoldsAsync(async () => (await cluster.TryOrchAsync("logs", pod.Name)).ExitCode == 0, $"the agent of {pod.Node}");
            Figures.Note("cold starts");
        }

        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == 3, "the nodes");
        var after = await PodView.ReadyAsync(cluster, "staying", 3);
        Assert.Equal(before.Select(pod => (pod.Uid, pod.Restarts)).Order(), after.Select(pod => (pod.Uid, pod.Restarts)).Order());
        Assert.Equal(processes, cluster.Hosts.SelectMany(host => host.FirstProcesses()));
    }

    [Fact]
    public async Task After_a_power_cut_that_one_server_does_not_survive_the_others_miss_it_and_go_on()
    {
        var cluster = await reusable.ResetAsync();
        var lost = cluster.Hosts[2];

        await Task.WhenAll(cluster.Hosts.Select(host => host.CutPowerAsync()));
        foreach (var host in cluster.Hosts.Where(host => host != lost))
        {
            await cluster.Lan.ConnectAsync(host, connected: true);
            cluster.Start(host);
        }

        // Their sessions have to begin anew, though all that is known of silos is one that nobody can reach.
        await cluster.HoldsAsync(
            async () => (await cluster.TryOrchAtAsync(cluster.Hosts[0], "get", "nodes", "--no-headers")).Lines is { Count: 3 } lines && lines.All(line => line.Contains(" NotReady", StringComparison.Ordinal) == line.StartsWith($"{lost.Name} ", StringComparison.Ordinal)),
            "only the lost node to be missed");
        await cluster.ApplyAsync(Given.Site("after-the-cut", replicas: 2));
        await PodView.ReadyAsync(cluster, "after-the-cut", 2);
    }

    [Fact]
    public async Task A_numbered_pod_of_a_host_that_is_cut_off_with_its_server_has_ended_before_it_runs_elsewhere()
    {
        var cluster = await reusable.ResetAsync();
        await cluster.ApplyAsync(Given.StatefulSet("single", replicas: 1, version: "1"));
        var before = (await PodView.ReadyAsync(cluster, "single", 1)).Single();
        var alone = cluster.Hosts.Single(host => host.Name == before.Node);

        await cluster.Lan.ConnectAsync(alone, connected: false);
        await cluster.HoldsAsync(() => Task.FromResult(cluster.Hosts.Any(host => host != alone && host.Containers().Count > 0)), "the pod elsewhere");
        Assert.Empty(alone.Containers(before.Uid));
    }
}
