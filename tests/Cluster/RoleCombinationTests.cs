using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>Each role on a machine of its own, in one dual-stack cluster across two subnets.</summary>
public sealed class RoleCombinationTests
{
    const string Vip = "10.88.0.100";

    const string OnlyIngresses = """
        apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata: {name: web, annotations: {orchestrator/routed-ports: "8080"}}
        spec: {podSelector: {}, policyTypes: [Ingress]}
        """;

    [Fact]
    public async Task Machines_without_an_agent_reach_pods_with_and_without_encryption()
    {
        string[] options = ["--ipv6-prefix", "fd00:79::/48", "--vip", Vip];
        await using var cluster = await TestCluster.StartApartAsync(agents: 1, options, spareHosts: 1);
        var (server, node, edge) = (cluster.Hosts[0], cluster.Hosts[1], cluster.Hosts[2]);
        await cluster.Lan.MoveToSecondSubnetAsync(edge);
        string[] ingress = ["ingress", "--name", edge.Name, "--advertise", edge.Address];
        edge.Start([.. ingress, "--join", server.Address, "--token", await cluster.TokenAsync("ingress")]);
        await cluster.ApplyAsync(Given.Site("web", replicas: 1));
        await ServesAsync(edge.Address);
        var pod = Assert.Single(await cluster.ListAsync("pods"))["status"]?["podIPs"];
        var (ipv4, ipv6) = ($"{pod?[0]?["ip"]}", $"{pod?[1]?["ip"]}");
        await RoutesAsync(edge, "orch0x");
        await ReachesIpv6Async();
        await cluster.ApplyAsync(OnlyIngresses);

        // A server alone goes through the agent, and leaves its machine's network alone.
        var proxied = await cluster.KubectlAsync("get", "--raw", "/api/v1/namespaces/default/services/web:80/proxy/");
        Assert.Contains("Hello from pod", proxied.Succeeded().Output, StringComparison.Ordinal);
        Assert.NotEqual(0, (await server.Namespace.TryAsync("ip", "link", "show", "orch0")).ExitCode);

        // The ingress restores its network without a server, as after a reboot.
        await Task.WhenAll(server.StopAsync(), edge.StopAsync());
        (await edge.OrchdAsync("reset", "--keep-data")).Succeeded();
        edge.Start(ingress);
        await ServesAsync(edge.Address);

        // A closed port of the ingress holds encryption up, so that it is not cut off.
        await edge.Namespace.RunAsync(
            "nft",
            "table ip wall { chain in { type filter hook input priority 0; udp dport 6444 drop; }; }"
        );
        string[] roles = ["server", "--ingress", "--name", server.Name, "--advertise", server.Address];
        server.Start([.. roles, "--pod-encryption", "wireguard", .. options]);
        await ServesAsync(Vip);
        await cluster.HoldsAsync(
            async () =>
                (await cluster.TryOrchAsync("status")).Output.Contains(
                    $"no WireGuard tunnel to {edge.Name}",
                    StringComparison.Ordinal
                ),
            "the status to name the ingress"
        );
        await RoutesAsync(server, "eth0");
        await edge.Namespace.RunAsync("nft", "delete table ip wall");
        await Task.WhenAll(RoutesAsync(server, "orchwg"), RoutesAsync(edge, "orchwg"));
        await Task.WhenAll(ServesAsync(Vip), ServesAsync(edge.Address));
        await cluster.OrchAsync("delete", "networkpolicy", "web");
        await ReachesIpv6Async();
        Assert.Single(await cluster.ListAsync("nodes"));

        Assert.True(await HasRouteToIngressAsync());
        await cluster.OrchAsync("delete", "node", edge.Name);
        await cluster.HoldsAsync(async () => !await HasRouteToIngressAsync(), "the node to drop the ingress");

        Task ServesAsync(string address) =>
            cluster.HoldsAsync(
                async () =>
                    (
                        await cluster.Lan.Outer.TryAsync("curl", "-sf", "-m", "2", "-H", "Host: web.example", address)
                    ).ExitCode == 0,
                $"the site at {address}"
            );

        Task ReachesIpv6Async() =>
            cluster.HoldsAsync(async () => (await edge.CurlAsync($"http://[{ipv6}]:8080/")).ExitCode == 0, "IPv6");

        Task RoutesAsync(LanHost host, string device) =>
            cluster.HoldsAsync(
                async () =>
                    (await host.Namespace.TryAsync("ip", "route", "get", ipv4)).Output.Contains(
                        $" dev {device}",
                        StringComparison.Ordinal
                    ),
                $"a route of {host.Name} through {device}"
            );

        async Task<bool> HasRouteToIngressAsync() =>
            (await node.Namespace.RunAsync("ip", "route", "show", "10.244.255.0/24")).Lines.Count > 0;
    }
}
