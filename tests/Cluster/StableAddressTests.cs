using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using Xunit.Abstractions;

namespace Orchestrator.Cluster;

public sealed class StableAddressTests(ITestOutputHelper output)
{
    const string Vip = VipClient.Address;

    [CondaFact("kubectl")]
    public async Task The_virtual_IP_outlives_a_restart_a_cordon_a_shutdown_a_power_cut_and_the_quorum()
    {
        await using var cluster = await TestCluster.StartAsync(3, ["--vip", Vip, "--restart-grace", "600"]);
        await cluster.ApplyAsync(Given.Site("site", replicas: 3, graceSeconds: 1));
        await PodView.ReadyAsync(cluster, "site", 3);
        foreach (var host in cluster.Hosts)
            await cluster.HoldsAsync(
                async () => await cluster.StatusOfPageAsync(host, "site.example") == "200",
                "the site"
            );
        var kubeconfig = $"{cluster.Lan.Directory}/kubeconfig";
        await File.WriteAllTextAsync(
            kubeconfig,
            await PrintsAsync(cluster, "kubeconfig", $"server: https://{Vip}:6440")
        );
        await PrintsAsync(cluster, "user add guest", $"server: https://{Vip}:6440");
        await PrintsAsync(cluster, "get ingress site", $" {Vip} ");
        VipClient client = new(cluster, "site.example", kubeconfig);
        await client.KubectlRespondsAsync();

        var rebooted = await PlannedChangesFailNoRequestAsync(cluster, client);
        var holder = await client.HolderAsync(rebooted);
        Start(rebooted, "--vip", Vip);
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync(rebooted) == 3, "its return");
        Assert.Same(holder, await client.HolderAsync());

        await ADeafHolderIsReplacedAsync(cluster, client, holder);

        LanHost[] others = [.. cluster.Hosts.Except([rebooted])];
        foreach (var other in others.OrderBy(each => each == holder))
            await PrintsAsync(cluster, $"cordon {other.Name}", "cordoned");
        await client.HolderAsync(others);
        var (site, kubectl) = await client.SwitchOffAsync(rebooted);
        output.WriteLine($"holder switched off: the site is back after {site:0.0} s, kubectl after {kubectl:0.0} s");

        holder = await client.HolderAsync(rebooted);
        await holder.CutPowerAsync();
        var last = await client.HolderAsync(rebooted, holder);
        await client.SiteRespondsAsync();

        await last.StopAsync();
        Start(last);
        await cluster.HoldsAsync(async () => !await VipClient.IsOnAsync(last), "the address to go with its option");
        await cluster.HoldsAsync(
            async () => (await last.CurlAsync("-f", "http://127.0.0.1:6443/livez")).ExitCode == 0,
            "the start"
        );
    }

    [Fact]
    public async Task Blocked_heartbeats_are_reported_a_dead_API_yields_and_reset_removes_the_address()
    {
        await using var lan = await Lan.MakeAsync(2);
        var (first, second, joined) = (lan.Hosts[0], lan.Hosts[1], new Joined(lan));
        foreach (
            var (options, error) in new[]
            {
                ("--vip 10.88.0.100/24", "is not a unicast IP address"),
                ("--vip 192.0.2.1", "is in no subnet of"),
                ("--vip 10.88.0.255", "broadcast address"),
                ($"--vip {first.Address}", "this machine's own address"),
                ($"--vip {Vip} --ingress --ingress-address 127.0.0.1", "--ingress-address limits"),
            }
        )
            Assert.Contains(
                error,
                (await first.OrchdAsync(["server", "--advertise", first.Address, .. options.Split(' ')])).Error
            );

        await second.Namespace.RunAsync(
            "nft",
            "add table ip wall; add chain ip wall in { type filter hook input priority 0; }; add chain ip wall out { type filter hook output priority 0; }; add rule ip wall in udp dport 6440 drop; add rule ip wall out udp dport 6440 drop"
        );
        StartServer(first);
        await joined.FollowAsync(first);
        StartServer(second);
        await UntilAsync(async () => (await OrchAsync("status")).Contains("allow UDP port 6440"), "the problem");
        await UntilAsync(
            async () => (await OrchAsync("cluster", "status")).Contains("held by s1 and s2"),
            "two holders"
        );

        await second.Namespace.RunAsync("nft", "delete table ip wall");
        await UntilAsync(
            async () => await VipClient.IsOnAsync(first) != await VipClient.IsOnAsync(second),
            "one holder"
        );
        var (holder, other) = await VipClient.IsOnAsync(first) ? (first, second) : (second, first);
        await holder.KillAsync();
        await UntilAsync(
            async () => await VipClient.IsOnAsync(other) && !await VipClient.IsOnAsync(holder),
            "the handover"
        );

        await other.StopAsync();
        (await holder.ResetAsync()).Succeeded();
        await UntilAsync(() => VipClient.IsOnAsync(other), "the edge process to keep it");
        (await other.ResetAsync()).Succeeded();
        Assert.False(await VipClient.IsOnAsync(other));

        void StartServer(LanHost host) =>
            host.Start([
                "server",
                "--name",
                host.Name,
                "--advertise",
                host.Address,
                "--vip",
                Vip,
                "--restart-grace",
                "0",
                .. joined.Options(host),
            ]);

        Task UntilAsync(Func<Task<bool>> condition, string what) =>
            Eventually.SparinglyAsync(async () => await condition() ? "" : null, what, lan.LogTails);

        async Task<string> OrchAsync(params string[] words) =>
            (await Shell.TryAsync(joined.OrchCommand(lan.Hosts, words))).Output;
    }

    /// <returns>The host that was shut down.</returns>
    static async Task<LanHost> PlannedChangesFailNoRequestAsync(TestCluster cluster, VipClient client)
    {
        var first = await client.HolderAsync();
        await PrintsAsync(cluster, "cluster status", $"virtual IP {Vip} is held by {first.Name}\n");
        await using EdgeTests.Traffic traffic = new(cluster, dns: null, Vip);
        await traffic.ContinuesAsync();

        // A changed setting replaces the edge process, as an upgrade does.
        await first.StopAsync();
        cluster.Start(first, "--ingress-proxy-headers", "192.0.2.0/24");
        await client.KubectlRespondsAsync();
        await traffic.ContinuesAsync();
        Assert.Contains("Replaced the edge process", first.LogText());
        Assert.Same(first, await client.HolderAsync());

        await PrintsAsync(cluster, $"cordon {first.Name}", "cordoned");
        var second = await client.HolderAsync(first);
        await traffic.ContinuesAsync();
        await PrintsAsync(cluster, $"uncordon {first.Name}", "uncordoned");

        await File.WriteAllTextAsync($"{second.RunDirectory}/shutdown", "");
        await second.StopAsync();
        Assert.False(await VipClient.IsOnAsync(second));
        await traffic.ContinuesAsync();
        Assert.True(traffic.Failures.IsEmpty, string.Join('\n', traffic.Failures) + cluster.Lan.LogTails());
        return second;
    }

    static async Task ADeafHolderIsReplacedAsync(TestCluster cluster, VipClient client, LanHost deaf)
    {
        await deaf.Namespace.RunAsync(
            "nft",
            "add table ip wall; add chain ip wall in { type filter hook input priority 0; policy drop; }; add rule ip wall in iif lo accept"
        );
        await client.HolderAsync(deaf);
        await client.SiteRespondsAsync();
        await PrintsAsync(cluster, "status", $"{deaf.Name} accepts no connections");

        await deaf.Namespace.RunAsync("nft", "delete table ip wall");
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync(deaf) == 3, "its return");
    }

    static void Start(LanHost host, params string[] options) =>
        host.Start(["server", "--name", host.Name, "--advertise", host.Address, "--agent", "--ingress", .. options]);

    static Task<string> PrintsAsync(TestCluster cluster, string line, string text) =>
        cluster.GetAsync(
            async () =>
                (await cluster.TryOrchAsync(line.Split(' '))).Output is var printed && printed.Contains(text)
                    ? printed
                    : null,
            $"`orch {line}` to print {text}"
        );
}
