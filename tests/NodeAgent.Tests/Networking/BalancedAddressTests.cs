using System.Net;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Netlink;
using Orchestrator.NodeAgent.Networking.Policies;
using Orchestrator.NodeAgent.Tests.Machine;

namespace Orchestrator.NodeAgent.Tests.Networking;

/// <summary>The addresses of a service on the nodes' link, at the node that answers for them: it has them at an interface beside its own.</summary>
public sealed class BalancedAddressTests : MachineTests
{
    const int NodePort = 30080;
    static readonly string[] Balanced = ["192.0.2.100", "2001:db8::100"], Own = ["192.0.2.1", "2001:db8::1"];

    [Fact]
    public async Task They_lead_to_their_service_and_to_nothing_else_that_the_node_has()
    {
        var (node, client) = await MakeAsync();
        var (web, greedy) = (node.Pod("web"), node.Pod("greedy"));
        using HostPorts ports = new(
            node.Host.Namespace,
            node.Unanswered,
            static () => NodeUnderTest.NameServer,
            "orch0"
        );
        await ports.OpenAsync(new LocalPod(HostPortTests.Asking("greedy", new ContainerPort { Port = 8080, HostPort = 80 }, new ContainerPort { Port = 8080, HostPort = 81 }), greedy.Address, greedy.Ipv6), CancellationToken.None);
        using PodServer program = new("program", node.Host.Path, 22);
        await node.SetAsync(Web(), ServiceMapsTests.Slice(web.Address), BothFamiliesTests.Slice(web.Ipv6!));

        foreach (var (balanced, own) in Balanced.Zip(Own))
        {
            Assert.Equal(["greedy", "greedy", "program", "web"], Answers(client.Path, own));
            foreach (var from in (string[])[client.Path, greedy.Network, node.Host.Path]) Assert.Equal(["web", "ConnectionRefused", "ConnectionRefused", "ConnectionRefused"], Answers(from, balanced));
            await client.RunAsync("busybox", "ping", "-c", "1", "-W", "5", balanced);
        }

        await node.SetAsync(ServiceMapsTests.Slice(), BothFamiliesTests.Slice()); // nobody serves
        foreach (var balanced in Balanced) Assert.Equal("ConnectionRefused", PodServer.Ask(client.Path, balanced, 80));

        static IEnumerable<string> Answers(string from, string address) => ((int[])[80, 81, 22, NodePort]).Select(port => PodServer.Ask(from, address, port).Split(' ')[0]);
    }

    [Fact]
    public async Task The_node_itself_reaches_a_service_that_keeps_its_clients_addresses()
    {
        var (node, _) = await MakeAsync();
        var web = node.Pod("web");
        await node.SetAsync(Web() with { Spec = Web().Spec with { ExternalTrafficPolicy = TrafficPolicy.Local } }, ServiceMapsTests.Slice(web.Address), BothFamiliesTests.Slice(web.Ipv6!));
        foreach (var balanced in Balanced) Assert.StartsWith("web sees ", PodServer.Ask(node.Host.Path, balanced, 80), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_clients_in_the_ranges_that_a_service_names_get_to_it()
    {
        var (node, client) = await MakeAsync();
        var web = node.Pod("web");
        (string[] Ranges, bool Ipv4, bool Ipv6)[] cases =
        [
            ([], true, true),
            (["10.0.0.0/8"], false, false),
            (["10.0.0.0/8", "192.0.2.0/24", "192.0.2.9/32", "2001:db8::/64"], true, true),
            (["192.0.2.9/32"], true, false),
            (["192.0.2.8/32", "::/0", "2001:db8::/64"], false, true),
        ];
        static string Answer(bool isIn) => isIn ? "web" : "ConnectionRefused";
        foreach (var (ranges, ipv4, ipv6) in cases)
        {
            var service = Web() with { Spec = Web().Spec with { LoadBalancerSourceRanges = ranges } };
            await node.SetAsync(service, ServiceMapsTests.Slice(web.Address), BothFamiliesTests.Slice(web.Ipv6!));
            Check();
            await node.RestartAsync(service);
            Check();

            void Check()
            {
                Assert.Equal([Answer(ipv4), Answer(ipv6)], Balanced.Select(balanced => PodServer.Ask(client.Path, balanced, 80).Split(' ')[0]));
                foreach (var own in Own) Assert.StartsWith("web sees ", PodServer.Ask(client.Path, own, NodePort), StringComparison.Ordinal);
                foreach (var balanced in Balanced) Assert.StartsWith("web sees ", PodServer.Ask(node.Host.Path, balanced, 80), StringComparison.Ordinal);
            }
        }
    }

    [Fact]
    public async Task A_node_tells_of_the_networks_of_its_link_and_of_no_address_that_it_answers_for()
    {
        var (node, _) = await MakeAsync();
        await node.Host.RunAsync("ip", "addr", "add", "198.51.100.1/24", "dev", "orch0");
        Assert.Equal(["192.0.2.0/24", "2001:db8::/64"], node.Host.Namespace.Run(() =>
        {
            using NetlinkSocket socket = new();
            return new Links(socket).NetworksAt(IPAddress.Parse(Own[0])).Select(static network => network.ToString());
        }));
    }

    static Service Web()
    {
        var web = BothFamiliesTests.Web();
        return web with
        {
            Spec = web.Spec with { Type = ServiceType.LoadBalancer, Ports = [new ServicePort { Port = 80, TargetPort = 8080, NodePort = NodePort }] },
            Status = new ServiceStatus { LoadBalancer = new LoadBalancerStatus { Ingress = [.. Balanced.Select(static address => new LoadBalancerIngress { Ip = address })] } },
        };
    }

    async Task<(NodeUnderTest Node, Host Client)> MakeAsync()
    {
        var node = await NodeUnderTest.MakeAsync(_directory, "n1", _made, BothFamiliesTests.Plan);
        var client = await node.NeighbourAsync("client");
        await client.RunAsync("ip", "addr", "add", "2001:db8::9/64", "dev", "cable", "nodad");
        foreach (var address in (string[])["2001:db8::1/64", "192.0.2.100/32", "2001:db8::100/128"]) await node.Host.RunAsync(["ip", "addr", "add", address, "dev", "cable", .. address.Contains(':', StringComparison.Ordinal) ? (string[])["nodad"] : []]);
        return (node, client);
    }
}
