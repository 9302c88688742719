using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>The only way up from a release before the previous one.</summary>
[Trait("Run", "upgrade")]
[Trait("From", "any")]
public sealed class StoppedUpgradeTests
{
    [Fact]
    public async Task Three_servers_that_were_all_stopped_start_with_this_release_and_keep_their_workloads()
    {
        await using var cluster = await TestCluster.StartAsync(FenceUpgradeTests.Earlier, hosts: 3, []);
        await cluster.ApplyAsync(Given.StatefulSet("app", replicas: 3, version: "1"));
        var pods = await PodView.ReadyAsync(cluster, "app", 3);

        var version = (await cluster.Hosts[0].Namespace.TryAsync(Programs.Orchd, "--version"))
            .Output.Split('+')[0]
            .Trim();

        await Task.WhenAll(cluster.Hosts.Select(host => host.CutPowerAsync()));
        foreach (var host in cluster.Hosts)
        {
            host.Orchd = Programs.Orchd;
            await cluster.Lan.ConnectAsync(host, connected: true);
            cluster.Start(host);
        }

        await cluster.HoldsAsync(
            async () =>
                await cluster.TryOrchAtAsync(cluster.Hosts[0], "get", "nodes") is { ExitCode: 0 } nodes
                && nodes.Lines.Count(line => line.Contains(version, StringComparison.Ordinal)) == 3,
            "the upgraded nodes"
        );
        await cluster.HoldsAsync(
            () => Task.FromResult(pods.All(pod => cluster.Hosts.Any(host => host.Containers(pod.Uid).Count > 0))),
            "the same pods to run"
        );
    }
}
