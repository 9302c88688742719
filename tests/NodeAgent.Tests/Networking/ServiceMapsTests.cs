using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Services;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Networking;

/// <summary>Connections through services, between namespaces that play machines and pods.</summary>
public sealed class ServiceMapsTests : MachineTests
{
    internal const string Vip = "10.96.0.7";

    [Fact]
    public async Task A_service_is_reached_from_its_own_pods_their_neighbours_and_the_node_and_the_pod_sees_its_client()
    {
        var node = await NodeAsync("n1");
        var (a, b) = (node.Pod("a"), node.Pod("b"));
        await node.SetAsync(Web(), Slice(a.Address));

        Assert.Equal($"a sees {b.Address}", PodServer.Ask(b.Network, Vip, 80));
        Assert.StartsWith("a sees 10.244.1.1", PodServer.Ask(node.Host.Namespace.Path!, Vip, 80), StringComparison.Ordinal);
        Assert.StartsWith("a sees ", PodServer.Ask(a.Network, Vip, 80), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Connections_go_to_all_pods_and_never_to_one_that_was_withdrawn()
    {
        var node = await NodeAsync("n1");
        var pods = new[] { node.Pod("a"), node.Pod("b"), node.Pod("c") };
        var client = node.Pod("client");
        await node.SetAsync(Web(), Slice([.. pods.Select(pod => pod.Address)]));
        Assert.Equal(["a", "b", "c"], Answers(client, 60));

        await node.SetAsync(Web(), Slice(pods[0].Address, pods[2].Address));
        Assert.Equal(["a", "c"], Answers(client, 40));

        await node.SetAsync(Web(), Slice());
        Assert.Equal(["ConnectionRefused"], Answers(client, 3));
        await node.SetAsync(Web(), Slice(pods[1].Address));
        Assert.Equal(["b"], Answers(client, 5));
    }

    [Fact]
    public async Task An_address_or_a_port_that_no_service_has_is_refused_at_once()
    {
        var node = await NodeAsync("n1");
        var pod = node.Pod("a");
        await node.SetAsync(Web(), Slice(pod.Address));

        Assert.Equal("ConnectionRefused", PodServer.Ask(pod.Network, Vip, 81));
        Assert.Equal("ConnectionRefused", PodServer.Ask(pod.Network, "10.96.9.9", 80));
        Assert.Equal("ConnectionRefused", PodServer.Ask(node.Host.Namespace.Path!, "10.96.9.9", 80));
    }

    [Fact]
    public async Task A_client_stays_with_its_pod_while_that_is_there_and_gets_another_one_then()
    {
        var node = await NodeAsync("n1");
        var pods = new[] { node.Pod("a"), node.Pod("b"), node.Pod("c") };
        var client = node.Pod("client");
        var sticky = Web() with { Spec = Web().Spec with { SessionAffinity = SessionAffinity.ClientIP } };
        await node.SetAsync(sticky, Slice([.. pods.Select(pod => pod.Address)]));

        var chosen = Assert.Single(Answers(client, 20));
        await node.SetAsync(sticky, Slice([.. pods.Where(pod => pod.Name != chosen).Select(pod => pod.Address)]));

        var next = Assert.Single(Answers(client, 20));
        Assert.NotEqual(chosen, next);
    }

    [Fact]
    public async Task Clients_stay_with_their_pods_when_the_agent_starts_anew_and_only_those_of_a_pod_that_is_gone_get_another_one()
    {
        var node = await NodeAsync("n1");
        var outside = await node.NeighbourAsync("outside");
        var pods = new[] { node.Pod("a"), node.Pod("b"), node.Pod("c") };
        var clients = Enumerable.Range(0, 6).Select(i => node.Pod($"client{i}")).ToArray();
        var sticky = Web() with { Spec = Web().Spec with { Type = ServiceType.NodePort, SessionAffinity = SessionAffinity.ClientIP, Ports = [new ServicePort { Port = 80, TargetPort = 8080, NodePort = 30080 }] } };
        await node.SetAsync(sticky, Slice([.. pods.Select(pod => pod.Address)]));
        var chosen = Chosen();

        await node.RestartAsync(Slice([.. Enumerable.Reverse(pods).Select(pod => pod.Address)])); // their numbers are others
        Assert.Equal(chosen, Chosen());

        var gone = pods.Single(pod => pod.Name == chosen[0]);
        await node.RestartAsync(Slice([.. pods.Where(pod => pod != gone).Select(pod => pod.Address)]));
        Assert.All(chosen.Zip(Chosen()), client => Assert.True(client.First == gone.Name ? client.Second != gone.Name : client.Second == client.First));

        List<string> Chosen() => [.. clients.Select(client => Assert.Single(Answers(client, 5))), PodServer.Ask(outside.Path, "192.0.2.1", 30080).Split(' ')[0]];
    }

    [Fact]
    public async Task A_node_port_leads_to_pods_of_other_nodes_too_and_with_a_local_policy_the_client_is_seen()
    {
        var node = await NodeAsync("n1");
        var client = await node.NeighbourAsync("client");
        var pod = node.Pod("a");
        var onNodes = Web() with { Spec = Web().Spec with { Type = ServiceType.NodePort, Ports = [new ServicePort { Port = 80, TargetPort = 8080, NodePort = 30080 }] } };
        await node.SetAsync(onNodes, Slice(pod.Address));
        Assert.Equal("a sees 10.244.1.1", PodServer.Ask(client.Namespace.Path!, "192.0.2.1", 30080));

        var local = onNodes with { Spec = onNodes.Spec with { ExternalTrafficPolicy = TrafficPolicy.Local } };
        await node.SetAsync(local, Slice(pod.Address));
        Assert.Equal("a sees 192.0.2.9", PodServer.Ask(client.Namespace.Path!, "192.0.2.1", 30080));

        await node.SetAsync(local, OnNode("elsewhere", Slice(pod.Address)));
        Assert.Equal("ConnectionRefused", PodServer.Ask(client.Namespace.Path!, "192.0.2.1", 30080));
        Assert.Equal("a", PodServer.Ask(pod.Network, Vip, 80).Split(' ')[0]);
        // Where the pods are is of no concern inside the cluster.
        var other = node.Pod("b");
        Assert.Equal($"a sees {other.Address}", PodServer.Ask(other.Network, "192.0.2.1", 30080));
        Assert.Equal("a sees 10.244.1.1", PodServer.Ask(node.Host.Path, "192.0.2.1", 30080));
    }

    [Fact]
    public async Task A_client_stays_with_its_pod_when_the_policy_for_those_from_outside_changes()
    {
        var node = await NodeAsync("n1");
        var client = await node.NeighbourAsync("client");
        var (a, b) = (node.Pod("a"), node.Pod("b"));
        var sticky = Web() with
        {
            Spec = Web().Spec with { Type = ServiceType.NodePort, SessionAffinity = SessionAffinity.ClientIP, Ports = [new ServicePort { Port = 80, TargetPort = 8080, NodePort = 30080 }] },
        };
        await node.SetAsync(sticky, Slice(a.Address, b.Address));
        var chosen = Assert.Single(Asked());
        foreach (var policy in (TrafficPolicy[])[TrafficPolicy.Local, TrafficPolicy.Cluster])
        {
            await node.SetAsync(sticky with { Spec = sticky.Spec with { ExternalTrafficPolicy = policy } });
            Assert.Equal(chosen, Assert.Single(Asked()));
        }

        IEnumerable<string> Asked() => Enumerable.Range(0, 10).Select(_ => PodServer.Ask(client.Path, "192.0.2.1", 30080).Split(' ')[0]).Distinct();
    }

    [Fact]
    public async Task A_udp_client_that_goes_on_sending_is_led_on_when_its_pod_is_withdrawn()
    {
        var node = await NodeAsync("n1");
        var (a, b, client) = (node.Pod("a"), node.Pod("b"), node.Pod("client"));
        var udp = Web() with { Spec = Web().Spec with { Ports = [new ServicePort { Port = 80, TargetPort = 8080, Protocol = PortProtocol.UDP }] } };
        await node.SetAsync(udp, Udp(Slice(a.Address)));
        using var socket = new NetworkNamespace(client.Network).Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp));
        socket.ReceiveTimeout = 5000;
        socket.Connect(IPAddress.Parse(Vip), 80);
        Assert.Equal("a", Exchange(socket));

        await node.SetAsync(udp, Udp(Slice(b.Address)));

        Assert.Equal("b", Exchange(socket));
    }

    [Fact]
    public async Task A_client_whom_a_withdrawn_pod_never_answered_is_led_to_another()
    {
        var node = await NodeAsync("n1");
        var (a, b, client) = (node.Pod("a"), node.Pod("b"), node.Pod("client"));
        using var busy = TcpIn(a);
        busy.Bind(new IPEndPoint(IPAddress.Any, 9090));
        busy.Listen(0);
        using var taken = TcpIn(client);
        await taken.ConnectAsync(a.Address, 9090); // the one place in the queue: whoever comes now gets no answer
        await node.SetAsync(Web(), Slice(a.Address) with { Ports = [new EndpointPort { Port = 9090 }] });
        using var waiting = TcpIn(client);
        var connecting = waiting.ConnectAsync(Vip, 80);

        await node.SetAsync(Web(), Slice(b.Address));

        await connecting.WaitAsync(TimeSpan.FromSeconds(30));
        var buffer = new byte[100];
        Assert.StartsWith("b sees", Encoding.ASCII.GetString(buffer, 0, await waiting.ReceiveAsync(buffer)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_whose_pod_ended_without_a_word_hears_that_it_is_gone()
    {
        var node = await NodeAsync("n1");
        var (a, b, client) = (node.Pod("a"), node.Pod("b"), node.Pod("client"));
        var busy = TcpIn(a);
        busy.Bind(new IPEndPoint(IPAddress.Any, 9090));
        busy.Listen(1);
        await node.SetAsync(Web(), Slice(a.Address) with { Ports = [new EndpointPort { Port = 9090 }] });
        using var waiting = TcpIn(client);
        await waiting.ConnectAsync(Vip, 80).WaitAsync(TimeSpan.FromSeconds(30));
        await Given.RunAsync("nsenter", $"--net={a.Network}", "ip", "link", "set", "eth0", "down"); // it can't say goodbye
        busy.Dispose();
        await waiting.SendAsync("hello"u8.ToArray());

        var leaving = Slice(a.Address).Endpoints[0] with { Conditions = new EndpointConditions { Ready = false, Terminating = true } };
        await node.SetAsync(Slice(b.Address) with { Ports = [new EndpointPort { Port = 9090 }], Endpoints = [leaving, .. Slice(b.Address).Endpoints] });
        await node.SetAsync(Slice(b.Address));

        var ended = await Assert.ThrowsAsync<SocketException>(() => waiting.ReceiveAsync(new byte[1]).WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.Equal(SocketError.ConnectionReset, ended.SocketErrorCode);
    }

    [Fact]
    public async Task A_connection_to_a_pod_that_has_the_address_of_one_that_is_gone_goes_on()
    {
        var node = await NodeAsync("n1");
        var (a, b, client) = (node.Pod("a"), node.Pod("b"), node.Pod("client"));
        await node.SetAsync(Web(), Slice(a.Address));
        using var kept = TcpIn(client);
        await kept.ConnectAsync(Vip, 80);
        await node.SetAsync(Web(), Slice(b.Address));
        using var ended = TcpIn(client);
        await ended.ConnectAsync(Vip, 80);

        UnansweredConnections connections = new(node.Host.Namespace, TimeProvider.System, NullLogger.Instance);
        connections.Gone([At(a), At(b)]);
        connections.Led([At(a)]);
        using CancellationTokenSource over = new();
        var running = connections.RunAsync(over.Token);
        await Eventually.HoldsAsync(
            () =>
            {
                if (!Tracked().Contains($"src={b.Address}", StringComparison.Ordinal)) return true;
                connections.Gone([At(b)]); // b still runs here, and a late packet from it is tracked again
                return false;
            },
            "the connection to b is forgotten");
        Assert.Contains($"src={a.Address}", Tracked(), StringComparison.Ordinal);
        await over.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);

        static IPEndPoint At(PodOnNode pod) => new(IPAddress.Parse(pod.Address), 8080);

        string Tracked() => node.Host.Namespace.Run(static () => File.ReadAllText("/proc/thread-self/net/nf_conntrack"));
    }

    [Fact]
    public async Task Ten_thousand_services_stand_and_a_change_of_one_leaves_the_others()
    {
        var node = await NodeAsync("n1");
        var pod = node.Pod("a");
        List<Resource> all = [];
        for (var i = 0; i < 10_000; i++)
        {
            var service = Web() with { Metadata = new ObjectMeta { Name = $"s{i}", Namespace = "default" }, Spec = Web().Spec with { ClusterIp = $"10.96.{100 + (i / 250)}.{1 + (i % 250)}" } };
            var targets = Enumerable.Range(0, 4).Select(each => $"10.244.{9 + each}.{1 + (i % 250)}").Append(pod.Address).ToArray();
            all.Add(service);
            all.Add(Slice(targets) with { Metadata = new ObjectMeta { Name = $"s{i}-0", Namespace = "default", Labels = new Dictionary<string, string> { [EndpointSlice.ServiceLabel] = $"s{i}" } } });
        }

        await node.SetAsync([.. all]);
        await node.SetAsync(((EndpointSlice)all[1]) with { Endpoints = Slice(pod.Address).Endpoints });

        Assert.Equal("a", PodServer.Ask(pod.Network, "10.96.100.1", 80).Split(' ')[0]);
        var elements = await node.Host.RunAsync("sh", "-c", "nft list map ip orch_services backends | tr ',' '\\n' | grep -c ' : 10[.]'");
        Assert.Equal(50_000 - 4, int.Parse(elements.Trim(), System.Globalization.CultureInfo.InvariantCulture));
    }

    static Socket TcpIn(PodOnNode pod) => new NetworkNamespace(pod.Network).Run(() => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));

    static string Exchange(Socket socket)
    {
        socket.Send("hello"u8);
        var buffer = new byte[100];
        return Encoding.ASCII.GetString(buffer, 0, socket.Receive(buffer));
    }

    static List<string> Answers(PodOnNode client, int tries) =>
        [.. Enumerable.Range(0, tries).Select(_ => PodServer.Ask(client.Network, Vip, 80).Split(' ')[0]).Distinct().Order(StringComparer.Ordinal)];

    internal static Service Web() => new()
    {
        Metadata = new ObjectMeta { Name = "web", Namespace = "default" },
        Spec = new ServiceSpec { ClusterIp = Vip, Ports = [new ServicePort { Port = 80, TargetPort = 8080 }] },
    };

    internal static EndpointSlice Slice(params string[] addresses) => new()
    {
        Metadata = new ObjectMeta { Name = "web-0", Namespace = "default", Labels = new Dictionary<string, string> { [EndpointSlice.ServiceLabel] = "web" } },
        Ports = [new EndpointPort { Port = 8080 }],
        Endpoints = [.. addresses.Select(address => new Endpoint { Addresses = [address], NodeName = "n1" })],
    };

    static EndpointSlice OnNode(string node, EndpointSlice slice) => slice with { Endpoints = [.. slice.Endpoints.Select(each => each with { NodeName = node })] };

    static EndpointSlice Udp(EndpointSlice slice) => slice with { Ports = [new EndpointPort { Port = 8080, Protocol = PortProtocol.UDP }] };

    Task<NodeUnderTest> NodeAsync(string name) => NodeUnderTest.MakeAsync(_directory, name, _made);
}
