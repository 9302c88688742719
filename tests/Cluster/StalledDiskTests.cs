using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

public sealed class StalledDiskTests
{
    /// <summary>The runtime alone takes several leases to add a thread for each.</summary>
    const int Pods = 60;

    /// <summary>Three default leases.</summary>
    const int FrozenSeconds = 9;

    [Fact]
    public async Task A_node_stays_ready_while_all_its_pods_wait_for_the_disk()
    {
        await using var cluster = await TestCluster.StartApartAsync(agents: 1, []);
        var (image, journal) = ($"{cluster.Lan.Directory}/disk", $"{cluster.Hosts[1].DataDirectory}/agent/pods");
        await Shell.RunAsync("truncate", "-s", "64M", image);
        await Shell.RunAsync("mkfs.btrfs", "-q", "--mixed", image);
        await Shell.RunAsync("mount", "-o", "loop", image, journal);
        try
        {
            await cluster.ApplyAsync(Manifest("a"));
            await cluster.HoldsAsync(
                () => Task.FromResult(Directory.GetFiles(journal, "*.json").Length == Pods),
                "the pods' records"
            );
            await Shell.RunAsync("fsfreeze", "--freeze", journal);
            await cluster.ApplyAsync(Manifest("b"));

            using PeriodicTimer pace = new(TimeSpan.FromSeconds(1));
            for (
                var watched = Task.Delay(TimeSpan.FromSeconds(FrozenSeconds));
                !watched.IsCompleted;
                await pace.WaitForNextTickAsync()
            )
                Assert.Equal(1, await cluster.ReadyNodesAsync());
        }
        finally
        {
            await Shell.TryAsync("fsfreeze", "--unfreeze", journal);
            await Shell.RunAsync("umount", "--lazy", journal);
        }
    }

    // They wait for a ConfigMap, so each has a loop and a record, and no process.
    static string Manifest(string label) =>
        string.Join(
            "\n---\n",
            Enumerable
                .Range(0, Pods)
                .Select(index =>
                    $$$"""
                        apiVersion: v1
                        kind: Pod
                        metadata: {name: p{{{index}}}, labels: {round: {{{label}}} }}
                        spec:
                          hostNetwork: true
                          volumes: [{name: v, configMap: {name: missing}}]
                          containers: [{name: c, image: "hello:1", resources: {requests: {cpu: 1m, memory: 1Mi}} }]
                        """
                )
        );
}
