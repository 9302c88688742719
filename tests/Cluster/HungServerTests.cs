using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>The daemon of the first server is frozen while its containers run. It leads, and holds most sessions.</summary>
[Collection("alone")]
[Trait("Run", "alone")] // the other nodes race their fences, with the default timing
public sealed class HungServerTests
{
    [Fact]
    public async Task A_pause_of_all_daemons_costs_no_pod_and_a_hung_one_only_those_of_its_host()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.ApplyAsync(Given.StatefulSet("kept", replicas: 3, version: "1"));
        var before = await PodView.ReadyAsync(cluster, "kept", 3);
        Assert.Equal(3, before.Select(pod => pod.Node).Distinct().Count());
        var processes = OtherProcesses(cluster);

        await PauseAllAsync(cluster, TimeSpan.FromSeconds(15));
        Assert.Equal(before, await PodView.ReadyAsync(cluster, "kept", 3));

        cluster.Hosts[0].Pause();
        (await cluster.TryOrchAtAsync(cluster.Hosts[1], "create", "configmap", "after-the-election")).Succeeded();
        await AssertOnlyItsPodMovesAsync(cluster, before, processes);
    }

    /// <summary>The shims run on, so no fence falls later than on a machine that is paused as a whole.</summary>
    static async Task PauseAllAsync(TestCluster cluster, TimeSpan pause)
    {
        foreach (var host in cluster.Hosts)
            host.Pause();
        await Task.Delay(pause);
        foreach (var host in cluster.Hosts)
            host.Resume();
        await cluster.HoldsAsync(
            async () => (await cluster.TryOrchAtAsync(cluster.Hosts[1], "get", "nodes")).ExitCode == 0,
            "a quorum"
        );
    }

    static async Task AssertOnlyItsPodMovesAsync(
        TestCluster cluster,
        IReadOnlyList<PodView> before,
        HashSet<(int, string)> processes
    )
    {
        var hung = cluster.Hosts[0];
        var moved = before.Single(pod => pod.Node == hung.Name);
        await cluster.HoldsAsync(
            async () => await FoundAsync(moved.Name) is { Ready: true } pod && pod.Uid != moved.Uid,
            "its pod elsewhere"
        ); // later than fences fall where no server renews leases
        foreach (var pod in before.Where(pod => pod != moved))
        {
            var now = await FoundAsync(pod.Name);
            Assert.True(pod == now, $"{pod} became {now}\n{cluster.Lan.LogTails()}");
        }

        Assert.Superset(processes, OtherProcesses(cluster));

        hung.Resume();
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == 3, "the node's return");
        await cluster.HoldsAsync(
            () => Task.FromResult(hung.Containers(moved.Uid).Count == 0),
            "the end of the pod that was replaced"
        );

        async Task<PodView?> FoundAsync(string name) =>
            (await PodView.OfAppAsync(cluster, "kept")).SingleOrDefault(pod => pod.Name == name);
    }

    static HashSet<(int, string)> OtherProcesses(TestCluster cluster) =>
        [.. cluster.Hosts.Skip(1).SelectMany(host => host.FirstProcesses())];
}
