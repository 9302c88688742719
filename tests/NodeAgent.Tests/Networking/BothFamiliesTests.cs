using System.Net;
using System.Net.Sockets;
using System.Text;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Policies;
using Orchestrator.NodeAgent.Tests.Machine;

namespace Orchestrator.NodeAgent.Tests.Networking;

/// <summary>A cluster with IPv6 addresses beside those of IPv4: what holds for one family holds for the other.</summary>
public sealed class BothFamiliesTests : MachineTests
{
    const string Vip = "fd6a:52c1:90e7:ffff::7";
    internal static readonly Ipv6Plan Plan = new(IPNetwork.Parse("fd6a:52c1:90e7::/48"), IPNetwork.Parse("10.244.0.0/16"));

    [Fact]
    public async Task Pods_have_the_same_number_in_both_and_reach_each_other_and_the_node()
    {
        var node = await NodeAsync();
        var (a, b) = (node.Pod("a"), node.Pod("b"));

        Assert.Equal(("10.244.1.2", "fd6a:52c1:90e7:1::2"), (a.Address, a.Ipv6));
        Assert.Equal($"a sees {b.Ipv6}", PodServer.Ask(b.Network, a.Ipv6!, 8080));
        Assert.Equal($"a sees {b.Address}", PodServer.Ask(b.Network, a.Address, 8080));
        Assert.Equal("a sees fd6a:52c1:90e7:1::1", PodServer.Ask(node.Host.Path, a.Ipv6!, 8080));
        Assert.Equal("NetworkUnreachable", PodServer.Ask(a.Network, "fd6a:52c1:90e7:9::2", 8080)); // said at once by the node
    }

    [Fact]
    public async Task Pods_of_two_nodes_reach_each_other_though_the_nodes_have_no_IPv6_addresses()
    {
        NetworkPeer[] peers = [new("one", IPAddress.Parse("192.0.2.1"), AddressRange.Parse("10.244.1.0/24")), new("two", IPAddress.Parse("192.0.2.2"), AddressRange.Parse("10.244.2.0/24"))];
        Host[] hosts = [new(_directory, "one"), new(_directory, "two")];
        _made.AddRange(hosts);
        await Host.JoinAsync(hosts[0], "192.0.2.1/24", hosts[1], "192.0.2.2/24");
        List<(string Network, PodAddresses Addresses)> pods = [];
        List<NodeNetwork> networks = [];
        foreach (var (host, peer) in hosts.Zip(peers))
        {
            // Automatic addresses stay tentative throughout, so nothing may wait for duplicate address detection.
            await host.RunAsync("sysctl", "-w", "net.ipv6.conf.default.dad_transmits=100");
            NodeNetwork network = new(host.Namespace, new AddressPool(_directory[peer.Name + "-addresses"]), "orch0");
            networks.Add(network);
            Assert.Empty(await network.ConfigureAsync(new ClusterNetwork(AddressRange.Parse("10.244.0.0/16"), peer.PodRange, peers, Plan), CancellationToken.None));
            PodNamespaces pod = new(_directory[peer.Name + "-pod"]);
            pod.Make(peer.Name, hostNetwork: false);
            _made.Add(new Gone(pod));
            pods.Add((pod.Network, network.Attach(peer.Name, pod, peer.PodRange)));
            _made.Add(new PodServer(peer.Name, pod.Network, 8080));
        }

        Assert.Equal($"two sees {pods[0].Addresses.Ipv6}", PodServer.Ask(pods[0].Network, pods[1].Addresses.Ipv6!.ToString(), 8080));
        Assert.Equal($"one sees {pods[1].Addresses.Ipv6}", PodServer.Ask(pods[1].Network, pods[0].Addresses.Ipv6!.ToString(), 8080));
        Assert.Equal("two sees fd6a:52c1:90e7:1::1", PodServer.Ask(hosts[0].Path, pods[1].Addresses.Ipv6!.ToString(), 8080));
        Assert.Equal($"two sees {pods[0].Addresses.Ipv4}", PodServer.Ask(pods[0].Network, pods[1].Addresses.Ipv4.ToString(), 8080)); // still without a tunnel
        Assert.Contains("10.244.2.0/24 via 192.0.2.2", await hosts[0].RunAsync("ip", "route"), StringComparison.Ordinal);
        // As large as fits, at once.
        await Given.RunAsync("nsenter", $"--net={pods[0].Network}", "busybox", "ping", "-6", "-c", "1", "-W", "5", "-s", $"{1450 - 48}", pods[1].Addresses.Ipv6!.ToString());

        // And away again: nothing of it is left.
        Assert.Empty(await networks[0].ConfigureAsync(new ClusterNetwork(AddressRange.Parse("10.244.0.0/16"), peers[0].PodRange, peers), CancellationToken.None));
        Assert.DoesNotContain("orch0x", await hosts[0].RunAsync("ip", "link"), StringComparison.Ordinal);
        Assert.DoesNotContain("proto 79", await hosts[0].RunAsync("ip", "-6", "route"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_machine_that_learns_its_way_out_from_routers_goes_on_with_it()
    {
        Host host = new(_directory, "n1");
        _made.Add(host);
        await host.RunAsync("ip", "link", "add", "up0", "type", "veth", "peer", "name", "wall");
        Assert.Equal("1", (await host.RunAsync("cat", "/proc/sys/net/ipv6/conf/up0/accept_ra")).Trim());
        NodeNetwork network = new(host.Namespace, new AddressPool(_directory["addresses"]), "orch0");

        Assert.Empty(await network.ConfigureAsync(new ClusterNetwork(AddressRange.Parse("10.244.0.0/16"), AddressRange.Parse("10.244.1.0/24"), [], Plan), CancellationToken.None));

        Assert.Equal("1", (await host.RunAsync("cat", "/proc/sys/net/ipv6/conf/all/forwarding")).Trim());
        Assert.Equal("2", (await host.RunAsync("cat", "/proc/sys/net/ipv6/conf/up0/accept_ra")).Trim());
        Assert.Equal("0", (await host.RunAsync("cat", "/proc/sys/net/ipv6/conf/orch0/accept_ra")).Trim());
    }

    [Fact]
    public async Task A_service_of_both_is_reached_by_both_from_everywhere_and_refuses_what_nobody_serves()
    {
        var node = await NodeAsync();
        var (a, b) = (node.Pod("a"), node.Pod("b"));
        await node.SetAsync(Web(), ServiceMapsTests.Slice(a.Address), Slice(a.Ipv6!));

        Assert.Equal($"a sees {b.Ipv6}", PodServer.Ask(b.Network, Vip, 80));
        Assert.Equal($"a sees {b.Address}", PodServer.Ask(b.Network, ServiceMapsTests.Vip, 80));
        Assert.Equal("a sees fd6a:52c1:90e7:1::1", PodServer.Ask(node.Host.Path, Vip, 80));
        Assert.StartsWith("a sees ", PodServer.Ask(a.Network, Vip, 80), StringComparison.Ordinal);
        Assert.Equal("ConnectionRefused", PodServer.Ask(b.Network, Vip, 81));
        Assert.Equal("ConnectionRefused", PodServer.Ask(b.Network, "fd6a:52c1:90e7:ffff::9", 80));

        await node.SetAsync(Slice(b.Ipv6!));
        Assert.Equal("b", PodServer.Ask(a.Network, Vip, 80).Split(' ')[0]);
        await node.SetAsync(Slice());
        Assert.Equal("ConnectionRefused", PodServer.Ask(a.Network, Vip, 80));
        Assert.Equal("a", PodServer.Ask(b.Network, ServiceMapsTests.Vip, 80).Split(' ')[0]);
    }

    [Fact]
    public async Task Clients_stay_with_their_pod_udp_is_led_on_and_ports_of_the_node_are_open()
    {
        var node = await NodeAsync();
        var outside = await node.NeighbourAsync("outside");
        await node.Host.RunAsync("ip", "addr", "add", "2001:db8::1/64", "dev", "cable", "nodad");
        await outside.RunAsync("ip", "addr", "add", "2001:db8::9/64", "dev", "cable", "nodad");
        var (a, b, client) = (node.Pod("a"), node.Pod("b"), node.Pod("client"));
        var web = Web() with
        {
            Spec = Web().Spec with
            {
                Type = ServiceType.NodePort, SessionAffinity = SessionAffinity.ClientIP, ExternalTrafficPolicy = TrafficPolicy.Local,
                Ports = [new ServicePort { Name = "tcp", Port = 80, TargetPort = 8080, NodePort = 30080 }, new ServicePort { Name = "udp", Port = 80, TargetPort = 8080, Protocol = PortProtocol.UDP, NodePort = 30081 }],
            },
        };
        await node.SetAsync(web, Both(a.Ipv6!, b.Ipv6!));

        var chosen = Assert.Single(Enumerable.Range(0, 10).Select(_ => PodServer.Ask(client.Network, Vip, 80).Split(' ')[0]).Distinct());
        Assert.Matches("^[ab] sees 2001:db8::9$", PodServer.Ask(outside.Path, "2001:db8::1", 30080));
        using var socket = new NetworkNamespace(client.Network).Run(() => new Socket(AddressFamily.InterNetworkV6, SocketType.Dgram, ProtocolType.Udp) { ReceiveTimeout = 5000 });
        socket.Connect(IPAddress.Parse(Vip), 80);
        var first = Exchange(socket);
        var other = first == "a" ? b : a;

        await node.SetAsync(Both(other.Ipv6!));

        Assert.Equal(other.Name, Exchange(socket));
        Assert.Equal(other.Name, PodServer.Ask(client.Network, Vip, 80).Split(' ')[0]);
        Assert.Contains(chosen, (string[])["a", "b"]);

        using HostPorts ports = new(
            node.Host.Namespace,
            node.Unanswered,
            static () => NodeUnderTest.NameServer,
            "orch0"
        );
        await ports.OpenAsync(new LocalPod(new Pod
        {
            Metadata = new ObjectMeta { Name = "a", Namespace = "default", Uid = "a" },
            Spec = new PodSpec { Containers = [new Container { Name = "main", Image = "main", Ports = [new ContainerPort { Port = 8080, HostPort = 8081 }] }] },
        }, a.Address, a.Ipv6), CancellationToken.None);
        Assert.Equal("a sees 2001:db8::9", PodServer.Ask(outside.Path, "2001:db8::1", 8081));
        Assert.Equal("a sees 192.0.2.9", PodServer.Ask(outside.Path, "192.0.2.1", 8081));
        await ports.CloseAsync("a", CancellationToken.None);
        Assert.Equal("ConnectionRefused", PodServer.Ask(outside.Path, "2001:db8::1", 8081));
    }

    [Fact]
    public async Task A_client_goes_along_when_its_pod_gets_another_number()
    {
        var node = await NodeAsync();
        var pods = new[] { node.Pod("a"), node.Pod("b"), node.Pod("c") };
        var client = node.Pod("client");
        // Reached at an address outside as well, which ends as the one inside does.
        var web = Web() with
        {
            Spec = Web().Spec with { Type = ServiceType.LoadBalancer, SessionAffinity = SessionAffinity.ClientIP },
            Status = new ServiceStatus { LoadBalancer = new LoadBalancerStatus { Ingress = [new LoadBalancerIngress { Ip = "2001:db8::7" }] } },
        };
        await node.SetAsync(web, Slice([.. pods.Select(pod => pod.Ipv6!)]));
        var chosen = Chosen();
        var left = pods.ToList();

        foreach (var pod in pods.Where(pod => pod.Name != chosen))
        {
            left.Remove(pod);
            await node.SetAsync(Slice([.. left.Select(each => each.Ipv6!)]));
            Assert.Equal(chosen, Chosen());
        }

        for (var i = 0; i < 5; i++)
        {
            await node.RestartAsync(Slice([.. (i % 2 == 0 ? Enumerable.Reverse(pods) : pods).Select(each => each.Ipv6!)]));
            Assert.Equal(chosen, Chosen());
        }

        await node.SetAsync(Slice([.. pods.Where(pod => pod.Name != chosen).Select(pod => pod.Ipv6!)]));
        Assert.NotEqual(chosen, Chosen());

        string Chosen() => Assert.Single(Enumerable.Range(0, 10).Select(_ => PodServer.Ask(client.Network, Vip, 80).Split(' ')[0]).Distinct());
    }

    [Fact]
    public async Task A_policy_limits_both()
    {
        var node = await NodeAsync();
        var (web, friend, stranger) = (await node.AdmittedAsync("web"), await node.AdmittedAsync("friend"), await node.AdmittedAsync("stranger"));
        Assert.Equal($"web sees {stranger.Ipv6}", PodServer.Ask(stranger.Network, web.Ipv6!, 8080));

        await node.SetAsync(Web(), ServiceMapsTests.Slice(web.Address), Slice(web.Ipv6!), PolicyTests.Policy("takes", new NetworkPolicySpec
        {
            PodSelector = PolicyTests.App("web"),
            Ingress = [new NetworkPolicyIngressRule { From = [new NetworkPolicyPeer { PodSelector = PolicyTests.App("friend") }], Ports = [new NetworkPolicyPort { Port = "http" }] }],
        }) with { Status = new NetworkPolicyStatus { Ingress = [new PeerAddresses { Addresses = [friend.Address, friend.Ipv6!] }] } });
        foreach (var address in (string[])[web.Address, web.Ipv6!])
        {
            Assert.StartsWith("web sees ", PodServer.Ask(friend.Network, address, 8080), StringComparison.Ordinal);
            Assert.Equal("silence", PodServer.Ask(stranger.Network, address, 8080));
        }

        Assert.StartsWith("web sees ", PodServer.Ask(friend.Network, Vip, 80), StringComparison.Ordinal);
        Assert.Equal("silence", PodServer.Ask(stranger.Network, Vip, 80));
        Assert.Equal($"stranger sees {web.Ipv6}", PodServer.Ask(web.Network, stranger.Ipv6!, 8080));

        // Blocks are of one family, and the other one gets nothing by them.
        await node.SetAsync(PolicyTests.Policy("takes", new NetworkPolicySpec
        {
            PodSelector = PolicyTests.App("web"),
            Ingress = [new NetworkPolicyIngressRule { From = [new NetworkPolicyPeer { IpBlock = new IpBlock { Cidr = "::/0", Except = [$"{friend.Ipv6}/128"] } }] }],
        }));
        Assert.StartsWith("web sees ", PodServer.Ask(stranger.Network, web.Ipv6!, 8080), StringComparison.Ordinal);
        Assert.Equal("silence", PodServer.Ask(friend.Network, web.Ipv6!, 8080));
        Assert.Equal("silence", PodServer.Ask(stranger.Network, web.Address, 8080));
    }

    static string Exchange(Socket socket)
    {
        socket.Send("hello"u8);
        var buffer = new byte[100];
        return Encoding.ASCII.GetString(buffer, 0, socket.Receive(buffer));
    }

    internal static Service Web()
    {
        var web = ServiceMapsTests.Web();
        return web with { Spec = web.Spec with { ClusterIps = [ServiceMapsTests.Vip, Vip], IpFamilies = [IpFamily.IPv4, IpFamily.IPv6] } };
    }

    internal static EndpointSlice Slice(params string[] addresses)
    {
        var slice = ServiceMapsTests.Slice(addresses);
        return slice with { AddressType = "IPv6", Metadata = slice.Metadata with { Name = "web-0.ipv6" } };
    }

    static EndpointSlice Both(params string[] addresses) => Slice(addresses) with { Ports = [new EndpointPort { Name = "tcp", Port = 8080 }, new EndpointPort { Name = "udp", Port = 8080, Protocol = PortProtocol.UDP }] };

    Task<NodeUnderTest> NodeAsync() => NodeUnderTest.MakeAsync(_directory, "n1", _made, Plan);

    sealed class Gone(PodNamespaces pod) : IDisposable
    {
        public void Dispose() => pod.Remove();
    }
}
