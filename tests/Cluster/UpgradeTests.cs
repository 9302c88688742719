using System.Net;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>This tree's programs beside those of an earlier one, which ORCH_EARLIER names. ORCH_CASES says how often there and back.</summary>
[Trait("Run", "upgrade")]
[Collection("upgrade")]
public sealed class UpgradeTests
{
    static string Earlier => Environment.GetEnvironmentVariable("ORCH_EARLIER") ?? throw new InvalidOperationException("./test.sh --upgrade=COMMIT builds the earlier orchd");

    static string EarlierOrch => Path.Combine(Path.GetDirectoryName(Earlier)!, "orch"); // a program is in a directory

    [Fact]
    public async Task Servers_are_upgraded_and_taken_back_one_by_one_with_either_release_leading_and_no_write_request_or_container_is_lost()
    {
        await using var cluster = await TestCluster.StartAsync(Earlier, 3, []);
        await cluster.ApplyAsync(Given.Site("staying", replicas: 3));

        // The earlier release's own elections can outlast its fence. FenceUpgradeTests upgrades fenced pods.
        const string Template = "    metadata:\n", Unfenced = "      annotations: {node.orchestrator/automatic-failover: 'false'}\n";
        await cluster.ApplyAsync(Given.StatefulSet("stateful", replicas: 2, version: "1").Replace(Template, Template + Unfenced, StringComparison.Ordinal));
        await cluster.ApplyAsync(Given.DaemonSet("everywhere"));
        await PodView.ReadyAsync(cluster, "staying", 3);
        await PodView.ReadyAsync(cluster, "stateful", 2);
        await PodView.ReadyAsync(cluster, "everywhere", 3);
        foreach (var host in cluster.Hosts) await ServesAsync(host);
        var secret = new MarkedSecret(cluster);
        await cluster.ApplyAsync(secret.Manifest);
        await secret.IsServedAsync();
        var user = await new EarlierClient(cluster, EarlierOrch).DeployAsAUserAsync();
        var deployed = await new EarlierClient(cluster, EarlierOrch).DeployWithPreviewAsync();
        var containers = cluster.Hosts.SelectMany(host => host.FirstProcesses()).Order().ToList();
        var written = 0;

        // There is a way back for as long as one server is of the earlier release.
        for (var left = Cases.Or(1); left > 0; left--)
        {
            var staying = await cluster.SomeLeaderAsync();
            var followers = cluster.Hosts.Where(host => host != staying).ToList();
            await ReplaceEachAsync(followers, Programs.Orchd);
            await ReplaceEachAsync([staying], Earlier); // so that this release leads the earlier one, too
            await new EarlierClient(cluster, EarlierOrch).ManageAWorkloadAsync();
            await ReplaceEachAsync(followers, Earlier);
        }

        var leader = await cluster.SomeLeaderAsync();
        await ReplaceEachAsync([.. cluster.Hosts.OrderBy(host => host == leader)], Programs.Orchd);
        await new EarlierClient(cluster, EarlierOrch).ManageAWorkloadAsync();
        Assert.True(containers.SequenceEqual(cluster.Hosts.SelectMany(host => host.FirstProcesses()).Order()), $"a container was replaced\n{string.Concat(cluster.Hosts.Select(host => host.LogText()))}");

        await cluster.HoldsAsync(() => Task.FromResult(Directory.GetFiles($"{leader.PodLogDirectory}/containers", "everywhere-*.log").Length == 3), "links to the logs of pods from before the upgrade");
        foreach (var host in cluster.Hosts) Assert.Equal(written, await CountAsync(host));
        await cluster.HoldsAsync(async () => (await cluster.TryOrchAsync("cluster", "encryption")).ExitCode == 0, "all servers to encrypt");
        await new EarlierClient(cluster, EarlierOrch).BackUpAndRestoreAsync();
        if (user is not null) await cluster.Lan.Outer.RunAsync([.. user, "exec", "of-user-0", "--", "/bin/hostname"]);
        if (deployed.Length > 0)
        {
            // What ran before the upgrade may still start its image, and the application can be deployed again.
            await cluster.OrchAsync("rollout", "restart", "deployment/borrowed");
            await cluster.OrchAsync("rollout", "status", "deployment/borrowed", "--timeout", "120");
            await new EarlierApplication(cluster).AdoptAsync();
        }

        foreach (var site in deployed) await cluster.HoldsAsync(async () => await cluster.StatusOfPageAsync(leader, site) == "200", site);
        await secret.IsServedAsync();
        Assert.Empty(await secret.FilesWithItAsync());

        // A release that had the Raft library's log takes the mark of a retired one for damage, and is meant to.
        var said = cluster.Hosts.SelectMany(host => host.LogText().Split('\n')).Where(line => !line.Contains("/log/truncated at offset 0", StringComparison.Ordinal));
        Assert.DoesNotContain(said, line => line.Contains("damaged", StringComparison.Ordinal));
        Figures.Note("upgrades and back", Cases.Or(1));

        async Task ReplaceEachAsync(List<LanHost> hosts, string release)
        {
            foreach (var host in hosts) await UnderLoadAsync(ReplaceAsync(host, release), [.. cluster.Hosts.Except([host])]);
        }

        async Task ReplaceAsync(LanHost host, string release)
        {
            Assert.Equal(0, await host.StopAsync());
            if (release == Earlier) (await host.OrchdAsync("stop-edge")).Succeeded(); // it may not know the edge process
            host.Orchd = release;
            cluster.Start(host);
            await cluster.HoldsAsync(async () => (await cluster.TryOrchAtAsync(host, "get", "nodes")).ExitCode == 0, $"{host.Name} answers");
            await ServesAsync(host);
        }

        Task UnderLoadAsync(Task work, LanHost[] others) => Task.WhenAll([work, .. others.Select(host => BrowseAsync(work, host)), WriteAsync(work, [.. others])]);

        // What one of the others has acknowledged, the second shows at once.
        async Task WriteAsync(Task until, LanHost[] others)
        {
            using var pace = new PeriodicTimer(TimeSpan.FromSeconds(1));
            for (; !until.IsCompleted; Array.Reverse(others))
            {
                (await cluster.TryApplyAsync($"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: written-{++written}}}}}", others[0])).Succeeded();
                Assert.Equal(written, await CountAsync(others[1]));
                await Task.WhenAny(until, pace.WaitForNextTickAsync().AsTask());
            }
        }

        async Task BrowseAsync(Task until, LanHost through)
        {
            using var client = new HttpClient(cluster.Lan.Outer.Handler(IPAddress.Parse(through.Address)));
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
            while (await pace.WaitForNextTickAsync() && !until.IsCompleted) Assert.NotEmpty(await client.GetStringAsync("http://staying.example/"));
        }

        async Task<int> CountAsync(LanHost host) => (await cluster.TryOrchAtAsync(host, "get", "configmaps")).Succeeded().Lines.Count(line => line.StartsWith("written-", StringComparison.Ordinal));

        Task ServesAsync(LanHost host) => cluster.HoldsAsync(async () => await cluster.StatusOfPageAsync(host, "staying.example") == "200", $"the page through {host.Name}");
    }
}
