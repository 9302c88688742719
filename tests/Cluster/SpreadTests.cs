using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

public sealed class SpreadTests
{
    [Fact]
    public async Task Replicas_on_one_node_are_warned_of_and_spread_without_a_failed_request()
    {
        await using var cluster = await TestCluster.StartAsync(2);
        await cluster.OrchAsync("cordon", "s2");
        await cluster.ApplyAsync(Given.Site("web", replicas: 4, graceSeconds: 10));
        await PodView.ReadyAsync(cluster, "web", 4);
        await cluster.HoldsAsync(async () => await PageAsync() == "200", "the page");
        Assert.DoesNotContain("Warning", await StatusAsync(), StringComparison.Ordinal);
        await cluster.OrchAsync("uncordon", "s2");
        await cluster.OrchAsync("rebalance", "--spread", "--dry-run");
        Assert.Contains(
            "Warning: deployment/web -n default: all 4 replicas are on node s1",
            await StatusAsync(),
            StringComparison.Ordinal
        );

        var spreading = cluster.OrchAsync("rebalance", "--spread");
        using PeriodicTimer pace = new(TimeSpan.FromMilliseconds(50));
        do
        {
            Assert.Equal("200", await PageAsync());
        } while (await pace.WaitForNextTickAsync() && !spreading.IsCompleted);
        await spreading;

        Assert.Equal(
            ["s1", "s1", "s2", "s2"],
            (await PodView.ReadyAsync(cluster, "web", 4)).Select(pod => pod.Node).Order()
        );
        Assert.DoesNotContain("Warning", await StatusAsync(), StringComparison.Ordinal);
        Assert.Equal("Nothing to spread.", (await cluster.OrchAsync("rebalance", "--spread")).Output.Trim());

        Task<string> PageAsync() => cluster.StatusOfPageAsync(cluster.Hosts[0], "web.example");

        // A warning leaves the exit code at 0.
        Task<string> StatusAsync() =>
            cluster.GetAsync(
                async () => await cluster.TryOrchAsync("status") is { ExitCode: 0 } status ? status.Output : null,
                "no problems"
            );
    }
}
