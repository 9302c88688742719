using System.Net;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

[Trait("Run", "upgrade")]
[Collection("upgrade")]
public sealed class AgentUpgradeTests
{
    [Fact]
    public async Task An_agent_is_upgraded_and_rolled_back_without_a_restarted_pod_or_a_failed_request()
    {
        var earlier = Environment.GetEnvironmentVariable("ORCH_EARLIER")
            ?? throw new InvalidOperationException("./test.sh --upgrade=COMMIT builds the earlier orchd");
        await using var cluster = await TestCluster.StartWithAgentAsync(earlier, []);
        var (server, node) = (cluster.Hosts[0], cluster.Hosts[1]);
        await cluster.OrchAsync("cordon", server.Name);
        await cluster.ApplyAsync(Given.Site("site", replicas: 1));
        var pod = Assert.Single(await PodView.ReadyAsync(cluster, "site", 1));
        var dns = $"{pod.Ip![..pod.Ip!.LastIndexOf('.')]}.1";
        await cluster.HoldsAsync(
            async () =>
                await cluster.StatusOfPageAsync(server, "site.example") == "200"
                && (
                    await node.Namespace.TryAsync("dig", "+short", $"@{dns}", "site.default.svc.cluster.local")
                ).Output.StartsWith("10.96.", StringComparison.Ordinal),
            "the page and its name"
        );
        var container = Assert.Single(node.FirstProcesses());

        // The first release has no edge process, so its DNS server ends with the daemon.
        if (!File.Exists($"{node.DataDirectory}/edge.sock"))
        {
            await RestartAsync(Programs.Orchd, "orchd-node");
            return;
        }

        await using EdgeTests.Traffic traffic = new(cluster, IPEndPoint.Parse($"{dns}:53"));
        await RestartAsync(Programs.Orchd, "orchd-node");
        await traffic.ContinuesAsync();
        await RestartAsync(earlier, File.Exists($"{earlier}-node") ? "orchd-node" : "orchd");
        await traffic.ContinuesAsync();
        Assert.Empty(traffic.Failures);

        async Task RestartAsync(string orchd, string edgeProgram)
        {
            var before = NativeAgentTests.EdgeProcesses(node);
            Assert.Equal(0, await node.StopAsync());
            node.Orchd = orchd;
            node.Start("agent", "--name", node.Name, "--advertise", node.Address);
            await Eventually.HoldsAsync(
                () => NativeAgentTests.EdgeProcesses(node) is [var only] && !before.Contains(only),
                "the edge process's successor",
                node.LogTail
            );
            await cluster.HoldsAsync(
                async () => (await cluster.TryOrchAsync("exec", pod.Name, "--", "/bin/hostname")).ExitCode == 0,
                "an exec"
            );
            Assert.Equal(edgeProgram, NativeAgentTests.ProgramOf(NativeAgentTests.EdgeProcesses(node).Single()));
            Assert.Equal([container], node.FirstProcesses());
        }
    }
}
