using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

public sealed class CoreAloneTests
{
    [Fact]
    public async Task Without_any_module_a_Deployment_is_served_through_the_ingress()
    {
        // The first start only brings the image to the node, which takes the registry.
        await using var cluster = await TestCluster.StartAsync(hosts: 1);
        var host = cluster.Hosts[0];
        await host.StopAsync(RunningProgram.Interrupt);
        host.Variables = ["ORCH_TEST_WITHOUT_MODULES=1"];
        cluster.Start(host);

        await cluster.HoldsAsync(
            async () => (await cluster.TryApplyAsync(Given.Site("web", replicas: 2))).ExitCode == 0,
            "the apply"
        );

        await cluster.HoldsAsync(async () => await cluster.StatusOfPageAsync(host, "web.example") == "200", "the site");
        foreach (var command in (string[])["image ls", "volume list", "alert ls"])
            Assert.Contains(
                "too old for this command",
                (await cluster.TryOrchAsync(command.Split(' '))).Error,
                StringComparison.Ordinal
            );
    }
}
