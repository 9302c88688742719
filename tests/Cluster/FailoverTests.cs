using System.Collections.Concurrent;
using System.Diagnostics;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>What is left of a cluster goes on when a part of it dies. Each test has a cluster of its own.</summary>
public sealed class FailoverTests
{
    /// <summary>On a machine that is starved a living node, too, may give no sign for three seconds.</summary>
    static readonly string[] Patient = ["--node-lease", "6"];

    [Fact]
    public async Task No_acknowledged_change_is_lost_when_the_leader_is_killed_amid_changes()
    {
        const int Writers = 3;
        const int Before = 20; // acknowledged changes until the leader dies, and as many after its successor has taken over
        await using var cluster = await TestCluster.StartAsync();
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
    public async Task A_command_reaches_every_living_node_at_once_while_agents_look_for_another_server()
    {
        await using var cluster = await TestCluster.StartAsync(options: TestCluster.Patient);
        await cluster.ApplyAsync(Given.Site("asked", replicas: 3));
        var pods = await PodView.ReadyAsync(cluster, "asked", 3);
        var leader = await cluster.SomeLeaderAsync();

        await leader.KillAsync();
        var asked = from pod in pods where pod.Node != leader.Name from server in cluster.Hosts where server != leader select (pod, server);
        await Task.WhenAll(asked.Select(async each => Assert.Equal($"{each.pod.Name}\n", (await cluster.TryOrchAtAsync(each.server, "exec", each.pod.Name, "--", "hostname")).Succeeded().Output)));
    }

    [Fact]
    public async Task The_pods_of_a_host_without_power_run_elsewhere_and_its_return_leaves_no_double()
    {
        await using var cluster = await TestCluster.StartAsync(options: Patient);
        await cluster.ApplyAsync(Given.Site("moving", replicas: 3));
        await cluster.ApplyAsync(Given.DaemonSet("everywhere"));
        var before = await PodView.ReadyAsync(cluster, "moving", 3);
        Assert.Equal(3, before.Select(pod => pod.Node).Distinct().Count());
        var dead = cluster.Hosts[1];

        await dead.CutPowerAsync();
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == 2, "the loss of the node to be noticed");
        var after = await ElsewhereAsync(cluster, "moving", dead);

        Assert.Superset(before.Where(pod => pod.Node != dead.Name).Select(pod => pod.Uid).ToHashSet(), after.Select(pod => pod.Uid).ToHashSet());
        foreach (var host in cluster.Hosts.Where(host => host != dead))
            await cluster.HoldsAsync(async () => await cluster.StatusOfPageAsync(host, "moving.example") == "200", $"the page through {host.Name}");

        await cluster.Lan.ConnectAsync(dead, connected: true);
        cluster.Start(dead);
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == 3, "the node's return");
        var settled = await PodView.ReadyAsync(cluster, "moving", 3);
        Assert.Equal(after.Select(pod => pod.Uid).Order(), settled.Select(pod => pod.Uid).Order());
        var lost = before.Single(pod => pod.Node == dead.Name);
        await cluster.HoldsAsync(() => Task.FromResult(dead.Containers(lost.Uid).Count == 0), "the end of the old pod on the returned host");
        await PodView.ReadyAsync(cluster, "everywhere", 3);
    }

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
    public async Task A_host_that_answers_loses_its_pods_when_its_orchd_does_not_come_back_and_can_be_drained()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.ApplyAsync(Given.Site("left", replicas: 3));
        var pods = await PodView.ReadyAsync(cluster, "left", 3);
        var host = cluster.Hosts.Single(each => each.Name == pods[0].Node);

        await host.KillAsync();
        await ElsewhereAsync(cluster, "left", host);

        // Nobody is there to say that they have ended.
        var other = cluster.Hosts.First(each => each != host);
        var drained = (await cluster.OrchAsync("drain", host.Name, other.Name, "--timeout", "60s")).Lines;
        Assert.Equal([$"node/{host.Name} cordoned", $"node/{other.Name} cordoned"], drained.Take(2));
        Assert.Contains(drained, line => line.StartsWith($"pod/{pods[0].Name} is given up", StringComparison.Ordinal));
    }

    [Fact]
    public async Task At_no_revision_of_a_rollout_whose_leader_is_killed_are_there_more_pods_than_allowed_or_fewer_ready_than_needed()
    {
        const int Replicas = 6, Most = Replicas + 2, Least = Replicas - 1; // maxSurge and maxUnavailable are 25 %, the one rounded up, the other down
        await using var cluster = await TestCluster.StartAsync(options: ["--node-lease", "60"]); // the agent dies with the leader, and is back before anybody takes its pods for lost
        await cluster.ApplyAsync(Given.Site("bounded", Replicas));
        var before = await PodView.ReadyAsync(cluster, "bounded", Replicas);
        await cluster.OrchAsync("rollout", "status", "deployment/bounded", "--timeout", "60");
        var first = await RevisionAsync(cluster);

        await cluster.ApplyAsync(Given.Site("bounded", Replicas, version: "2"));
        await cluster.HoldsAsync(async () => (await PodView.OfAppAsync(cluster, "bounded")).Any(pod => pod.Ready && before.All(old => old.Uid != pod.Uid)), "the first new pod");
        var leader = await cluster.SomeLeaderAsync();
        await leader.KillAsync();
        cluster.Start(leader);
        await cluster.HoldsAsync(async () => (await cluster.TryOrchAsync("rollout", "status", "deployment/bounded", "--timeout", "60")).ExitCode == 0, "the end of the rollout");
        var after = await PodView.ReadyAsync(cluster, "bounded", Replicas);
        Assert.Empty(before.Select(pod => pod.Uid).Intersect(after.Select(pod => pod.Uid)));

        await AssertAlwaysAsync(cluster, "bounded", first, Least, Most);
    }

    [Fact]
    public async Task At_no_revision_does_a_host_that_is_lost_again_and_again_cost_more_pods_than_it_had_or_leave_one_too_many()
    {
        await using var cluster = await TestCluster.StartAsync(options: Patient);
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
            if (powerless) cluster.Start(host);
            await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == 3, "the node's return");
        }

        var after = await PodView.ReadyAsync(cluster, "flapping", 3);
        await cluster.HoldsAsync(() => Task.FromResult(cluster.Hosts.Sum(each => each.FirstProcesses().Count) == 3), "no container but theirs");
        Assert.Superset(pods.Except(its).Select(pod => pod.Uid).ToHashSet(), after.Select(pod => pod.Uid).ToHashSet());
        await AssertAlwaysAsync(cluster, "flapping", first, least: 3 - its.Count, most: 3);
    }

    [Fact]
    public async Task Every_orchd_killed_at_once_comes_back_with_what_was_acknowledged_and_no_container_has_noticed()
    {
        await using var cluster = await TestCluster.StartAsync();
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
        await using var cluster = await TestCluster.StartAsync();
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
        await using var cluster = await TestCluster.StartAsync();
        await cluster.ApplyAsync(Given.StatefulSet("single", replicas: 1, version: "1"));
        var before = (await PodView.ReadyAsync(cluster, "single", 1)).Single();
        var alone = cluster.Hosts.Single(host => host.Name == before.Node);

        await cluster.Lan.ConnectAsync(alone, connected: false);
        await cluster.HoldsAsync(() => Task.FromResult(cluster.Hosts.Any(host => host != alone && host.Containers().Count > 0)), "the pod elsewhere");
        Assert.Empty(alone.Containers(before.Uid));
    }

    [Fact]
    public async Task A_host_whose_daemon_stands_still_loses_its_pods_and_the_others_none()
    {
        await using var cluster = await TestCluster.StartAsync(options: ["--node-lease", "12"]);
        await cluster.ApplyAsync(Given.StatefulSet("kept", replicas: 3, version: "1"));
        var before = await PodView.ReadyAsync(cluster, "kept", 3);
        Assert.Equal(3, before.Select(pod => pod.Node).Distinct().Count());
        var still = cluster.Hosts[0]; // the first server, which most agents begin with
        var others = cluster.Hosts.Where(host => host != still).ToList();
        var processes = others.SelectMany(host => host.FirstProcesses()).ToList();

        still.Pause();
        var moved = before.Single(pod => pod.Node == still.Name);
        await cluster.HoldsAsync(async () => await FoundAsync(moved.Name) is { Ready: true } pod && pod.Uid != moved.Uid, "its pod elsewhere"); // later than fences fall where no server renews leases
        foreach (var pod in before.Where(pod => pod != moved)) Assert.Equal(pod, await FoundAsync(pod.Name));
        Assert.Superset(processes.ToHashSet(), others.SelectMany(host => host.FirstProcesses()).ToHashSet());

        still.Resume();
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == 3, "the node's return");
        await cluster.HoldsAsync(() => Task.FromResult(still.Containers(moved.Uid).Count == 0), "the end of the pod that was replaced");

        async Task<PodView?> FoundAsync(string name) =>
            (await PodView.OfAppAsync(cluster, "kept")).SingleOrDefault(pod => pod.Name == name);
    }

    [Fact]
    public async Task A_host_that_is_only_cut_off_loses_its_pods_to_the_others_and_ends_its_own_when_it_is_back()
    {
        await using var cluster = await TestCluster.StartAsync(options: Patient);
        await cluster.ApplyAsync(Given.Site("parted", replicas: 3));
        await cluster.ApplyAsync(Given.DaemonSet("stays"));
        var before = await PodView.ReadyAsync(cluster, "parted", 3);
        var daemons = await PodView.ReadyAsync(cluster, "stays", 3);
        var alone = cluster.Hosts[2];
        var its = before.Single(pod => pod.Node == alone.Name);

        await cluster.Lan.ConnectAsync(alone, connected: false);
        await ElsewhereAsync(cluster, "parted", alone);
        Assert.NotEmpty(alone.Containers(its.Uid)); // nobody can tell it yet

        await cluster.Lan.ConnectAsync(alone, connected: true);
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == 3, "the node's return");
        await cluster.HoldsAsync(() => Task.FromResult(alone.Containers(its.Uid).Count == 0), "the end of the pod that was replaced");
        await PodView.ReadyAsync(cluster, "parted", 3);
        Assert.Equal(Lives(daemons), Lives(await PodView.ReadyAsync(cluster, "stays", 3))); // a DaemonSet's is nobody else's to replace
        await cluster.HoldsAsync(async () => await cluster.StatusOfPageAsync(alone, "parted.example") == "200", "the page through the returned host");
    }

    /// <summary>When the only deployment last changed.</summary>
    static async Task<long> RevisionAsync(TestCluster cluster) =>
        long.Parse((string)(await cluster.ListAsync("deployments")).Single()["metadata"]!["resourceVersion"]!, System.Globalization.CultureInfo.InvariantCulture); // every object has one

    /// <summary>At every revision from the first on, at least so many pods of an app were ready, and at most so many were meant to stay.</summary>
    static async Task AssertAlwaysAsync(TestCluster cluster, string app, long first, int least, int most)
    {
        var last = await RevisionAsync(cluster);
        Assert.True(last > first);
        for (var revision = first; revision <= last; revision++)
        {
            var there = (await PodView.OfAppAsync(cluster, app, revision)).Where(pod => !pod.GoesAway).ToList();
            Assert.True(there.Count <= most && there.Count(pod => pod.Ready) >= least, $"at {revision}: {string.Join(", ", there)}");
        }
    }

    static IEnumerable<(string, int)> Lives(IEnumerable<PodView> pods) => pods.Select(pod => (pod.Uid, pod.Restarts)).Order();

    /// <summary>Waits until three pods are ready on other hosts than this one.</summary>
    static Task<List<PodView>> ElsewhereAsync(TestCluster cluster, string app, LanHost lost) => cluster.GetAsync(async () =>
    {
        var pods = (await PodView.OfAppAsync(cluster, app)).Where(pod => pod is { Ready: true, GoesAway: false } && pod.Node != lost.Name).ToList();
        return pods.Count == 3 ? pods : null;
    }, $"three pods of {app} on other hosts than {lost.Name}");
}
