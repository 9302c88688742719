using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>A server behind 1:1 NAT, a public agent, and two agents with the same private address behind home routers.</summary>
public sealed class EncryptedNetworkTests
{
    /// <summary>In every response of the test image.</summary>
    const string Marker = "Hello from pod";

    static readonly string[] Bind = ["--bind-address", NatRouter.PrivateAddress];

    [Fact]
    public async Task Once_it_is_turned_on_no_payload_shows_through_NAT_rotation_and_restarts()
    {
        await using var cluster = await TestCluster.StartBehindNatAsync(hosts: 4, ["--vxlan-mode", "always"]);
        var (lan, server, open, home, other) = (
            cluster.Lan,
            cluster.Hosts[0],
            cluster.Hosts[1],
            cluster.Hosts[2],
            cluster.Hosts[3]
        );
        await using var capture = await PacketCapture.StartAsync(lan.Outer.Path, $"{lan.Directory}/capture");
        await Task.WhenAll(lan.PutBehindNatAsync(home), lan.PutBehindNatAsync(other));
        string[] agent = ["agent", "--join", server.Address, "--token", await cluster.TokenAsync("agent"), "--name"];
        open.Start([.. agent, open.Name]);
        var refused = await home.OrchdAsync([.. agent, home.Name, "--behind-nat", "--pod-log-dir", "none"]);
        Assert.Contains("start the servers with --pod-encryption wireguard", refused.Error, StringComparison.Ordinal);
        await cluster.ApplyAsync($"{Given.DaemonSet("web")}\n---{Given.Site("web", 0).Split("---", 2)[1]}");
        var pods = await PodView.ReadyAsync(cluster, "web", 2);
        await ReachesAsync(server, open);
        Assert.Contains(Marker, await capture.ReadAsync(open.Address), StringComparison.Ordinal);

        // A closed port holds it up, and cuts nothing off.
        await open.Namespace.RunAsync(
            "nft",
            "table ip wall { chain in { type filter hook input priority 0; udp dport 6444 drop; }; }"
        );
        await server.StopAsync();
        cluster.Start(server, [.. Bind, "--pod-encryption", "wireguard"]);
        await SaysAsync("not encrypted yet: it has no WireGuard tunnel to s2; open UDP port 6444");
        await ReachesAsync(server, open);
        await open.Namespace.RunAsync("nft", "delete table ip wall");
        await cluster.HoldsAsync(
            async () =>
                (await cluster.ListAsync("nodes", "-l", "node.orchestrator/pod-encryption=wireguard")).Count == 2,
            "encryption"
        );
        var before = (await capture.ReadAsync(open.Address)).Length;

        home.Start([.. agent, home.Name, "--behind-nat", "--wireguard-key-hours", "0.002"]);
        other.Start([.. agent, other.Name, "--behind-nat"]);
        pods = await PodView.ReadyAsync(cluster, "web", 4);
        await AllAreReachedAsync();
        await AllRespondAsync(() => server.CurlAsync("-H", "Host: web.example", $"http://{server.Address}/?[1-8]"));
        await AllRespondAsync(() => InPodAsync(home, "http://web/"));

        var rotations = Rotations();
        await cluster.HoldsAsync(
            async () => (await FetchAsync(other, home)).ExitCode == 0 && Rotations() > rotations,
            "a new key"
        );

        // Tunnels work without their daemons, and the cluster stays encrypted without the option.
        await home.StopAsync();
        home.Start([.. agent, home.Name, "--behind-nat"]);
        await AllAreReachedAsync();
        await Task.WhenAll(server.KillAsync(), other.KillAsync());
        await ReachesAsync(open, other);
        await ReachesAsync(other, server);
        cluster.Start(server, Bind);
        other.Start([.. agent, other.Name, "--behind-nat"]);
        await SaysAsync("No problems");
        await AllAreReachedAsync();

        // Like an agent of an earlier release, this one would not encrypt.
        await open.KillAsync();
        open.Start([.. agent, open.Name, "--cni-conf-dir", lan.Directory]);
        await SaysAsync("its agent can't encrypt pod traffic");
        await ReachesAsync(open, server);

        // A removed machine keeps its keys, its peers and its pod.
        await open.KillAsync();
        await cluster.OrchAsync("node", "rm", "--force", open.Name);
        foreach (var host in (LanHost[])[server, home, other])
            await cluster.HoldsAsync(
                async () =>
                    !(
                        await host.Namespace.RunAsync(
                            "sh",
                            "-ec",
                            "wg show $(ip -o link | grep -o 'orchwg[0-9a-f]*') endpoints"
                        )
                    ).Output.Contains(open.Address, StringComparison.Ordinal),
                $"{host.Name} to drop the key"
            );
        Assert.NotEqual(0, (await FetchAsync(open, server)).ExitCode);
        await ReachesAsync(home, other);
        Assert.DoesNotContain(Marker, (await capture.ReadAsync(open.Address))[before..], StringComparison.Ordinal);
        Assert.All(await PodView.OfAppAsync(cluster, "web"), pod => Assert.Equal(0, pod.Restarts));

        int Rotations() => home.LogText().Split("rotated the WireGuard key").Length;

        PodView On(LanHost host) => pods.Single(pod => pod.Node == host.Name);

        Task<ShellResult> InPodAsync(LanHost host, string url) =>
            Shell.TryAsync(
                "timeout",
                "3",
                "nsenter",
                "-t",
                $"{host.FirstProcesses(On(host).Uid)[0].Process}",
                "--net",
                "--mount",
                "/bin/wget",
                "-qO-",
                url
            );

        Task<ShellResult> FetchAsync(LanHost from, LanHost to) => InPodAsync(from, $"http://{On(to).Ip}:8080/");

        Task RespondsAsync(PodView pod, Func<Task<ShellResult>> request) =>
            cluster.HoldsAsync(
                async () => (await request()).Output.Trim() == $"{Marker} {pod.Name}",
                $"the page of {pod.Node}"
            );

        Task AllRespondAsync(Func<Task<ShellResult>> request)
        {
            var missing = pods.Select(pod => $"{Marker} {pod.Name}").ToHashSet();
            return cluster.HoldsAsync(
                async () =>
                {
                    missing.ExceptWith((await request()).Lines);
                    return missing.Count == 0;
                },
                "the pages of all pods"
            );
        }

        Task ReachesAsync(LanHost from, LanHost to) => RespondsAsync(On(to), () => FetchAsync(from, to));

        Task AllAreReachedAsync() => Task.WhenAll(cluster.Hosts.SelectMany(_ => cluster.Hosts, ReachesAsync));

        Task SaysAsync(string text) =>
            cluster.HoldsAsync(
                async () =>
                    (await cluster.TryOrchAtAsync(server, "status")).Output.Contains(text, StringComparison.Ordinal),
                text
            );
    }
}
