using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>What the same backup is used for before the disaster.</summary>
public sealed partial class DisasterRecoveryTests
{
    const string Claim = "data-postgres-0",
        Vip = "10.88.0.100";

    async Task LoseDatabaseNodeAsync()
    {
        await _cluster.OrchAsync("alert", "rm", "watchdog"); // from here on, only a restored cluster could call it
        await _cluster.OrchAsync("delete", "backuplocation", "default");
        var node = Assert.Single(await PodView.ReadyAsync(_cluster, "postgres", 1)).Node;
        var lost = _cluster.Hosts.Single(host => host.Name == node);
        await DestroyAsync(lost);
        await _cluster.MissedAsync(lost);
        var steps = new Runbook("cluster.md", "When a node fails", ("n2", lost.Name), ("data-db-0", Claim)).Steps(
            "orch",
            "orch",
            "orch"
        );

        Assert.Matches(
            $@"has a backup from \w+ ago: orch volume restore {Claim} ",
            await RunAsync(_cluster.OrchCommand(steps[0]))
        );
        var restored = await RunAsync(_cluster.OrchCommand(steps[1]));

        Assert.DoesNotContain("orch node rm", restored);
        Assert.DoesNotContain("is kept", restored);
        await SqlAsync("select count(*) from orders", "1000");

        var id = (await _cluster.OrchAsync("volume", "backups", Claim)).Lines[1].Split(' ')[0];
        var restores = new Runbook("backups.md", "Restoring a volume", ("4f0c1a9e", id)).Steps("orch", "orch");
        Assert.Contains($"copy restored from snapshot {id}", await RunAsync(_cluster.OrchCommand(restores[0])));
        Assert.Equal(steps[1], restores[1]);
    }

    async Task DrillAsync(LanHost host, HttpRecorder watchdog, Func<Task> loseOriginal)
    {
        var steps = Manual("A restore drill", Key, ("drill", host.Name), ("10.0.2.1", host.Address))
            .Steps("orchd", "orch");
        Assert.Contains("This cluster is a copy", await RunAsync(Orchd(host, steps[0])));
        watchdog.Requests.Clear();
        await StartServerAsync(host, "--vip", Vip);

        Assert.StartsWith("This cluster is a copy", (await _cluster.TryOrchAtAsync(host, "status")).Output);
        foreach (
            var refused in (string[][])
                [
                    ["volume", "backup", Claim],
                    ["cluster", "backups", "now"],
                    ["alert", "test", "watchdog"],
                ]
        )
            Assert.Contains("this cluster is a copy", await RunAsync(_cluster.OrchCommand(refused, host), exitCode: 1));
        Assert.Contains("s1 still responds", await RunAsync(_cluster.OrchCommand(steps[1], host), exitCode: 1));
        await loseOriginal();
        Assert.Empty(watchdog.Requests);
        Assert.False(await HoldsVipAsync());

        Assert.DoesNotContain("suspended", await RunAsync(_cluster.OrchCommand(steps[1], host)));

        await _cluster.HoldsAsync(
            async () => !watchdog.Requests.IsEmpty && await HoldsVipAsync(),
            "a heartbeat and the virtual IP"
        );
        await host.StopAsync();
        (await host.OrchdAsync([.. Manual("A restore drill", Key).Inline("orchd reset"), "--yes"])).Succeeded();

        async Task<bool> HoldsVipAsync() =>
            (await host.Namespace.RunAsync("ip", "address")).Output.Contains(Vip, StringComparison.Ordinal);
    }
}
