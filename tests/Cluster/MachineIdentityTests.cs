using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>A server, an agent and a spare machine that are cloned, wiped, rebooted and given other addresses.</summary>
public sealed class MachineIdentityTests
{
    const string LastAddress = "10.88.0.78";
    const string NewAddress = "10.88.0.77";

    [CondaFact("kubectl")]
    public async Task Clones_are_rejected_and_reported_and_the_original_keeps_its_node()
    {
        await using var cluster = await TestCluster.StartApartAsync(agents: 1, [], spareHosts: 1);
        var (server, node, clone) = (cluster.Hosts[0], cluster.Hosts[1], cluster.Hosts[2]);
        var processes = await RunPodAsync(cluster, "exec sleep 1000");

        await CopyAsync(node, clone, "pki", "agent/pods", "agent/images");
        clone.Start("agent", "--name", node.Name, "--advertise", clone.Address);
        await ReportsAsync(cluster, $"the machine at {clone.Address} has a copy of the identity of s2");
        await node.StopAsync();
        await cluster.MissedAsync(node);
        node.Start("agent", "--name", node.Name, "--advertise", node.Address);
        await ReadyAtAsync(cluster, node.Address);

        Assert.DoesNotContain("Created {", clone.LogText(), StringComparison.Ordinal);
        Assert.DoesNotContain("with server s1", clone.LogText(), StringComparison.Ordinal);
        Assert.Equal(processes, node.FirstProcesses());

        await clone.StopAsync();
        (await clone.ResetAsync()).Succeeded();
        server.Pause();
        await CopyAsync(server, clone, "pki", "store");
        server.Resume();
        await cluster.HoldsAsync(
            async () =>
            {
                var start = await clone.OrchdAsync("server", "--name", server.Name, "--advertise", clone.Address);
                Assert.Contains("If this machine is a clone", start.Error, StringComparison.Ordinal);
                return (await cluster.TryOrchAsync("status")).Output.Contains(
                    "has the data directory of server s1",
                    StringComparison.Ordinal
                );
            },
            "the cloned server to be reported"
        );

        await ReadyAtAsync(cluster, node.Address);
        Assert.Contains(
            "drain or cordon it first",
            (await cluster.KubectlAsync("delete", "node", node.Name)).Error,
            StringComparison.Ordinal
        );
        await cluster.OrchAsync("cordon", node.Name);
        var deleted = (await cluster.KubectlAsync("delete", "node", node.Name)).Succeeded();
        Assert.Contains("Warning: deleting node s2 revokes its certificate", deleted.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_pod_outlives_new_addresses_of_its_node_and_server_and_stops_cleanly_at_a_shutdown()
    {
        await using var cluster = await TestCluster.StartApartAsync(agents: 1, [], spareHosts: 1);
        var (server, node, spare) = (cluster.Hosts[0], cluster.Hosts[1], cluster.Hosts[2]);
        var processes = await RunPodAsync(cluster, "trap 'echo clean; exit' TERM; sleep 1000 & wait");
        string[] agent = ["agent", "--name", node.Name, "--advertise", NewAddress];

        await SetAddressAsync(node, NewAddress);
        await ReportsAsync(cluster, $"not ready: the machine no longer has the address {node.Address}");
        await node.StopAsync();
        node.Start(agent);
        await ReadyAtAsync(cluster, NewAddress);
        await cluster.HoldsAsync(async () => (await cluster.TryOrchAsync("status")).ExitCode == 0, "no problems");

        await Task.WhenAll(server.StopAsync(), node.StopAsync());
        await cluster.Lan.ConnectAsync(spare, connected: false);
        await SetAddressAsync(server, spare.Address);
        await server.Namespace.RunAsync("ip", "address", "add", $"{server.Address}/24", "dev", "eth0"); // refuses orch at once
        await cluster.Lan.Outer.RunAsync("ip", "neighbour", "flush", "all");
        var steps = new Runbook(
            "cluster.md",
            "All addresses changed",
            ("10.0.5.1", spare.Address),
            ("n4", node.Name),
            ("10.0.5.4", LastAddress)
        ).Steps("orchd", "orchd", "orch", "orch", "orchd", "orchd", "orchd");
        await SetAddressAsync(node, LastAddress);
        (await server.OrchdAsync(steps[0])).Succeeded();
        server.Start(steps[1]);
        node.Start(steps[6]);
        await cluster.HoldsAsync(
            async () => (await cluster.TryOrchAtAsync(spare, "logs", "app")).ExitCode == 0,
            "a session"
        );
        Assert.Equal(processes, node.FirstProcesses());

        await File.WriteAllTextAsync(Path.Combine(node.RunDirectory, "shutdown"), "");
        Assert.Equal(0, await node.StopAsync());
        Assert.Empty(node.Containers());
        (await node.OrchdAsync("reset", "--keep-data")).Succeeded();
        node.Start("agent", "--name", node.Name, "--advertise", LastAddress);
        await cluster.HoldsAsync(
            async () =>
                node.Containers().Count > 0
                && (await cluster.TryOrchAtAsync(spare, "logs", "app", "--previous")).Output.Trim() == "clean",
            "the pod's restart"
        );
    }

    [Fact]
    public async Task A_wiped_first_server_reports_that_its_old_cluster_calls_it()
    {
        await using var cluster = await TestCluster.StartAsync(2);
        var first = cluster.Hosts[0];
        await first.StopAsync();
        (await first.ResetAsync()).Succeeded();

        cluster.Start(first);
        await new Joined(cluster.Lan).UseAsync(first);

        await ReportsAsync(cluster, "it has founded a second cluster");
    }

    static async Task<IReadOnlyList<(int, string)>> RunPodAsync(TestCluster cluster, string script)
    {
        var manifest = Given.Pod("app", script, restart: "Always", labels: "{app: app}");
        await cluster.ApplyAsync(manifest.Replace("PeriodSeconds: 1", "PeriodSeconds: 30", StringComparison.Ordinal));
        await PodView.ReadyAsync(cluster, "app", 1);
        return [Assert.Single(cluster.Hosts[1].FirstProcesses())];
    }

    static async Task CopyAsync(LanHost from, LanHost to, params string[] parts)
    {
        Directory.CreateDirectory(to.DataDirectory);
        await Shell.RunAsync(["env", "-C", from.DataDirectory, "cp", "-a", "--parents", .. parts, to.DataDirectory]);
    }

    static async Task SetAddressAsync(LanHost host, string address)
    {
        await host.Namespace.RunAsync("ip", "-4", "address", "flush", "dev", "eth0");
        await host.Namespace.RunAsync("ip", "address", "add", $"{address}/24", "dev", "eth0");
    }

    static Task ReadyAtAsync(TestCluster cluster, string address) =>
        cluster.HoldsAsync(
            async () =>
                (await cluster.TryOrchAsync("get", "nodes", "-o", "wide")).Output.Split(' ') is var words
                && words.Contains("Ready")
                && words.Contains(address),
            $"a ready node at {address}"
        );

    static Task ReportsAsync(TestCluster cluster, string problem) =>
        cluster.HoldsAsync(
            async () =>
                await cluster.TryOrchAtAsync(cluster.Hosts[0], "status") is { ExitCode: 1 } status
                && status.Output.Contains(problem, StringComparison.Ordinal),
            problem
        );
}
