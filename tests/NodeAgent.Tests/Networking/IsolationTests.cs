using System.Net;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Policies;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Networking;

/// <summary>No test sends a packet to a metadata address: those rules are checked as text only.</summary>
public sealed class IsolationTests : MachineTests
{
    const string Refused = "ConnectionRefused";

    static readonly Ipv6Plan Plan = new(IPNetwork.Parse("fd6a:52c1:90e7::/48"), IPNetwork.Parse("10.244.0.0/16"));

    [Fact]
    public void Each_scope_has_its_rules_in_both_families()
    {
        string[] scopes =
        [
            PodEgress.NoMetadata,
            PodEgress.Namespace,
            PodEgress.Internet,
            PodEgress.Web,
            PodEgress.Cluster,
        ];
        var pods = scopes.Select(
            (scope, i) =>
                new LocalPod(
                    NodeUnderTest.Restricted(scope, scope == PodEgress.Web ? null : scope, scope),
                    $"10.244.1.{i + 2}",
                    $"fd6a:52c1:90e7:1::{i + 2}"
                )
        );
        NetworkPolicy[] peers =
        [
            Peers(PodEgress.Namespace, new() { Addresses = ["10.244.2.7", "fd6a:52c1:90e7:2::7"] }),
            Peers(
                null,
                new() { Addresses = ["10.244.2.8"], Named = [new() { Port = 6440, Addresses = ["10.0.0.1"] }] }
            ),
        ];
        ClusterNetwork network = new(
            AddressRange.Parse("10.244.0.0/16"),
            AddressRange.Parse("10.244.1.0/24"),
            [new("n2", IPAddress.Parse("203.0.113.2"), AddressRange.Parse("10.244.2.0/24"))],
            Plan
        );

        Golden.Verify(
            RepoRoot.Below("tests", "NodeAgent.Tests", "Networking", "Cases", "isolation.nft"),
            IsolationRules.Whole(NftFamily.Ipv4, peers, pods, network, "orch0")
                + IsolationRules.Whole(NftFamily.Ipv6, peers, pods, network, "orch0")
        );
    }

    [Fact]
    public async Task An_isolated_pod_reaches_only_its_namespace_and_DNS_whatever_its_policies_allow()
    {
        var node = await NodeUnderTest.MakeAsync(_directory, "n1", _made, Plan);
        var outside = await node.NeighbourAsync("outside");
        _made.AddRange([new PodServer("outside", outside.Path, 8080), new PodServer("node", node.Host.Path, 5432)]);
        _made.Add(new PodServer("dns", node.Host.Path, 53));
        var copy = await node.AdmittedAsync("copy", "preview", PodEgress.Namespace);
        var peer = await node.AdmittedAsync("peer", "preview", PodEgress.Namespace);
        var production = await node.AdmittedAsync("production", "shop", PodEgress.NoMetadata);
        await node.SetAsync(
            new NetworkPolicy
            {
                Metadata = new() { Name = "everything", Namespace = "preview" },
                Spec = new() { PolicyTypes = [PolicyType.Egress], Egress = [new()] },
            }
        );

        Assert.StartsWith("peer sees", PodServer.Ask(copy.Network, peer.Address, 8080));
        Assert.StartsWith("peer sees", PodServer.Ask(copy.Network, peer.Ipv6!, 8080));
        Assert.StartsWith("dns sees", PodServer.Ask(copy.Network, "10.244.1.1", 53));
        Assert.StartsWith("copy sees", PodServer.Ask(node.Host.Path, copy.Address, 8080));
        Assert.Equal("silence", PodServer.Ask(copy.Network, production.Address, 8080));
        foreach (
            var (address, port) in ((string, int)[])
                [("192.0.2.9", 8080), ("192.0.2.1", 5432), ("10.244.1.1", 5432), ("fd6a:52c1:90e7:1::1", 5432)]
        )
        {
            Assert.Equal(Refused, PodServer.Ask(copy.Network, address, port));
            Assert.Contains(" sees ", PodServer.Ask(production.Network, address, port));
        }

        await node.Host.RunAsync("nft", "delete", "table", "ip", IsolationRules.Table);
        await node.MendAsync();
        Assert.Equal(Refused, PodServer.Ask(copy.Network, "192.0.2.1", 5432));

        await node.SetAsync(Peers("preview", new() { Addresses = [production.Address] })); // as if on another node
        Assert.StartsWith("production sees", PodServer.Ask(copy.Network, production.Address, 8080));
    }

    [Fact]
    public async Task A_build_reaches_only_the_public_web_and_an_opened_preview_no_private_address()
    {
        var node = await NodeUnderTest.MakeAsync(_directory, "n1", _made);
        var outside = await node.NeighbourAsync("outside");
        await outside.RunAsync("ip", "address", "add", "192.168.7.9/32", "dev", "lo");
        await node.Host.RunAsync("ip", "route", "add", "192.168.7.9/32", "via", "192.0.2.9");
        _made.AddRange([new PodServer("web", outside.Path, 443), new PodServer("db", outside.Path, 5432)]);
        _made.Add(new PodServer("node", node.Host.Path, 443));
        (string, int)[] targets = [("192.0.2.9", 443), ("192.0.2.9", 5432), ("192.168.7.9", 443), ("192.0.2.1", 443)];

        Assert.Equal(["web", Refused, Refused, Refused], await ReachedAsync(PodEgress.Web));
        Assert.Equal(["web", "db", Refused, Refused], await ReachedAsync(PodEgress.Internet));
        Assert.Equal(["web", "db", "web", "node"], await ReachedAsync(PodEgress.NoMetadata));

        async Task<IEnumerable<string>> ReachedAsync(string egress)
        {
            var pod = await node.AdmittedAsync(egress, null, egress);
            return [.. targets.Select(each => PodServer.Ask(pod.Network, each.Item1, each.Item2).Split(' ')[0])];
        }
    }

    static NetworkPolicy Peers(string? @namespace, PeerAddresses peers) =>
        new()
        {
            Metadata = new() { Name = PodEgress.PeersPolicy, Namespace = @namespace },
            Spec = new() { PodSelector = PolicyTests.App("none") },
            Status = new() { Egress = [peers] },
        };
}
