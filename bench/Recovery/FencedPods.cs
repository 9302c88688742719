using System.Diagnostics;
using Orchestrator.Cluster;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Bench;

/// <summary>How many fenced pods restart on healthy nodes when the leader hangs or is killed, or all daemons pause.</summary>
static class FencedPods
{
    const int Servers = 3,
        RoundsPerPause = 10;

    static readonly TimeSpan Pause = TimeSpan.FromSeconds(15);

    public static async Task<List<Result>> MeasureAsync(int rounds)
    {
        await using var cluster = await TestCluster.StartAsync(Servers);

        // A host port puts one on each node.
        await cluster.ApplyAsync(
            Given
                .StatefulSet("db", Servers, "1")
                .Replace("containerPort: 8080", "{containerPort: 8080, hostPort: 8081}", StringComparison.Ordinal)
        );
        await RecoveredAsync(cluster);
        (string Name, int Rounds, Func<TestCluster, LanHost, Task<LanHost[]>> BringAsync)[] faults =
        [
            ("hangs of the leader", rounds, HangAsync),
            ("kills of the leader", rounds, KillAsync),
            ($"pauses of all for {Pause.TotalSeconds} s", Math.Max(1, rounds / RoundsPerPause), PauseAllAsync),
        ];
        List<Result> results = [];
        foreach (var loops in (int[])[0, 12])
        {
            using BusyLoops busy = new(loops);
            foreach (var fault in faults)
            {
                var restarted = 0;
                for (var round = 1; round <= fault.Rounds; round++)
                {
                    var clock = Stopwatch.StartNew();
                    var before = cluster.Hosts.ToDictionary(host => host, host => host.FirstProcesses());
                    var healthy = await fault.BringAsync(cluster, await cluster.SomeLeaderAsync());
                    await RecoveredAsync(cluster);
                    restarted += healthy.Sum(host => before[host].Except(host.FirstProcesses()).Count());
                    Console.WriteLine(
                        $"{round} {fault.Name}, {loops} loops: {restarted} ({clock.Elapsed.TotalSeconds:0} s)"
                    );
                }

                results.Add(
                    new(
                        $"pods restarted in {fault.Rounds} {fault.Name}, {loops} busy loops",
                        restarted,
                        "pods",
                        null,
                        0
                    )
                );
            }
        }

        return results;
    }

    static async Task<LanHost[]> HangAsync(TestCluster cluster, LanHost leader)
    {
        leader.Pause();
        var others = await MissedAsync(cluster, leader);
        leader.Resume();
        return others;
    }

    static async Task<LanHost[]> KillAsync(TestCluster cluster, LanHost leader)
    {
        await leader.KillAsync();
        var others = await MissedAsync(cluster, leader);
        cluster.Start(leader);
        return others;
    }

    static async Task<LanHost[]> PauseAllAsync(TestCluster cluster, LanHost leader)
    {
        foreach (var host in cluster.Hosts)
            host.Pause();
        await Task.Delay(Pause);
        foreach (var host in cluster.Hosts)
            host.Resume();
        await Task.Delay(Pause); // the state still says that all is ready, and a fence may yet fall
        return [.. cluster.Hosts];
    }

    /// <returns>The other hosts, once only they are ready.</returns>
    static async Task<LanHost[]> MissedAsync(TestCluster cluster, LanHost lost)
    {
        LanHost[] others = [.. cluster.Hosts.Except([lost])];
        await cluster.HoldsAsync(
            async () => await cluster.ReadyNodesAsync(others[0]) == others.Length,
            $"the loss of {lost.Name}"
        );
        return others;
    }

    static async Task RecoveredAsync(TestCluster cluster)
    {
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == Servers, "all nodes");
        await PodView.ReadyAsync(cluster, "db", Servers);
        await cluster.HoldsAsync(
            () => Task.FromResult(cluster.Hosts.All(host => host.FirstProcesses().Count == 1)),
            "a container on each host"
        );
    }
}
