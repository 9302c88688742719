using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Contracts;
using Orchestrator.Model.Policies;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Policies;
using Orchestrator.NodeAgent.Networking.WireGuard;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using NetworkNamespace = Orchestrator.NodeAgent.Networking.NetworkNamespace;

namespace Orchestrator.NodeAgent.Tests.Networking;

/// <summary>Machines on one bridge, with real WireGuard interfaces.</summary>
public sealed class WireGuardTests : MachineTests, IAsyncLifetime
{
    readonly List<MeshMachine> _all = [];
    readonly Host _lan;

    public WireGuardTests() => _made.Add(_lan = new(_directory, "lan"));

    public Task InitializeAsync() =>
        ShellAsync(_lan, "ip link add lan up type bridge; ip address add 192.0.2.254/24 dev lan");

    public async Task DisposeAsync()
    {
        foreach (var machine in _all)
            await machine.DisposeAsync();
    }

    [Fact]
    public async Task A_connection_of_pods_with_the_old_MTU_survives_turning_on_rotation_and_turning_off()
    {
        var (a, b) = (await MachineAsync(), await MachineAsync());
        await TellAsync(null);
        var (pods, fromHost) = (await ConnectAsync(a.Pod.Network, b), await ConnectAsync(a.Host.Path, b));
        await TransferAsync(pods);

        await TurnOnAsync();
        await TransferAsync(pods);
        await fromHost.Client.WriteAsync(new byte[1]);
        await Assert.ThrowsAsync<IOException>(() => ReadAsync(fromHost.Client, 1));

        // b is told the next key, and never that a has switched to it, as when the control plane fails just then.
        await a.StartAsync(keyLifetime: TimeSpan.Zero);
        var next = await Eventually.GetAsync(() => a.Report?.NextKey is [_, ..] key ? key : null, "a next key");
        await b.TellAsync(EncryptionMode.On, [a.Entry, b.Entry]);
        await a.TellAsync(EncryptionMode.On, [a.Entry, b.Entry]);
        await Eventually.HoldsAsync(() => a.Report?.Key == next, "the switch");
        await TransferAsync(pods);
        Assert.Equal(next, (await b.Host.RunAsync("wg", "show", b.Device, "peers")).Trim());
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(a.KeyFile));

        await TellAsync(EncryptionMode.Off);
        await TransferAsync(pods);
        Assert.DoesNotContain(
            a.Device,
            await ShellAsync(a.Host, "ip link; nft list ruleset"),
            StringComparison.Ordinal
        );
        Assert.False(File.Exists(a.KeyFile));
    }

    [Fact]
    public async Task A_restart_renews_an_outdated_wireguard_go_and_keeps_its_interface_and_connections()
    {
        var (a, b) = (await MachineAsync(), await MachineAsync());
        var program = _directory["wireguard-go"];
        await ShellAsync(a.Host, $"cp \"$(command -v wireguard-go)\" {program}; {program} {a.Device} >/dev/null 2>&1");
        await TurnOnAsync();
        var pods = await ConnectAsync(b.Pod.Network, a);
        var (process, index) = (UserspaceRenewal.Find(a.Device), Index());
        await a.StartAsync();
        Assert.Equal(process, UserspaceRenewal.Find(a.Device));
        File.Delete(program); // as an update does

        await a.StartAsync();

        Assert.True(a.Report?.Problem is "", a.Report?.Problem);
        await TransferAsync(pods);
        Assert.NotEqual(process, UserspaceRenewal.Find(a.Device));
        Assert.Equal(index, Index());
        Assert.DoesNotContain("persist on", await ShellAsync(a.Host, "ip -details link"), StringComparison.Ordinal);

        int Index() => a.Host.Namespace.WithLinks(links => links.Index(a.Device));
    }

    [Fact]
    public async Task Nothing_falls_back_to_cleartext()
    {
        var (a, b) = (await MachineAsync(), await MachineAsync());
        await TurnOnAsync();

        // Cleartext that arrives.
        using var listener = SocketIn(b.Pod.Network, SocketType.Dgram);
        listener.Bind(new IPEndPoint(IPAddress.Any, 9));
        await ShellAsync(
            _lan,
            $"ip route add 10.244.2.0/24 via {b.PublicAddress}; echo x >/dev/udp/{b.Addresses.Ipv4}/9"
        );
        await using var capture = await PacketCapture.StartAsync(_lan.Path, _directory["capture"]);
        await ReachesAsync(a, b);
        Assert.Equal(0, listener.Available);

        // A server that knows nothing of encryption.
        foreach (var machine in _all)
            await machine.TellAsync(null, _all.Select(each => each.Entry with { WireGuard = null }));
        await ReachesAsync(a, b);

        // Without agent and interface, the routes and the packet filter each suffice.
        await a.StopAsync();
        await ShellAsync(
            a.Host,
            $"ip link delete {a.Device}; ip route add default via {b.PublicAddress}; ip route add 10.244.2.0/24 via {b.PublicAddress}"
        );
        await SendAsync();
        await ShellAsync(a.Host, "ip route delete 10.244.2.0/24; nft flush ruleset");
        await SendAsync();

        // A start without a control plane, and then an interface that dies under a running agent.
        await a.StartAsync();
        await ReachesAsync(a, b);
        await ShellAsync(a.Host, $"ip link delete {a.Device}");
        await ReachesAsync(a, b);
        Assert.DoesNotContain("marked", await capture.ReadAsync(a.PublicAddress), StringComparison.Ordinal);

        Task SendAsync() =>
            Given.RunAsync(
                "nsenter",
                $"--net={a.Pod.Network}",
                "bash",
                "-c",
                $"echo marked >/dev/udp/{b.Addresses.Ipv4}/9"
            );
    }

    [Fact]
    public async Task Outside_clients_hosts_and_policies_work_through_the_tunnel()
    {
        var (a, b) = (await MachineAsync(), await MachineAsync());
        await TurnOnAsync();
        await ReachesAsync(a, b);

        // What a node port and a load balancer's address come to.
        await a.Host.RunAsync(
            "nft",
            $"table ip port {{ chain in {{ type nat hook prerouting priority -100; tcp dport 30080 dnat to {b.Addresses.Ipv4}:8080; }}; }}"
        );
        await SeesAsync("10.244.1.0", _lan.Path, a.PublicAddress, 30080);
        await SeesAsync($"{a.Addresses.Ipv6}", a.Pod.Network, $"{b.Addresses.Ipv6}");
        await SeesAsync("fd6a:", a.Host.Path, $"{b.Addresses.Ipv6}");

        using PolicyFilter policies = new(b.Host.Namespace, TimeProvider.System, NullLogger.Instance);
        NetworkPolicy onlyHost = new()
        {
            Metadata = new() { Name = "only-host", Namespace = "default" },
            Spec = new() { Ingress = [new() { From = [new() { IpBlock = new() { Cidr = "10.244.1.0/32" } }] }] },
        };
        await policies.RestoreAsync([new(NodeUnderTest.Labelled("b"), $"{b.Addresses.Ipv4}")], default);
        await policies.SetAsync([onlyHost], null, default);
        await SeesAsync("10.244.1.0", a.Host.Path, $"{b.Addresses.Ipv4}");
        var denied = await Shell.TryAsync(
            "nsenter",
            $"--net={a.Pod.Network}",
            "busybox",
            "ping",
            "-c1",
            "-W1",
            $"{b.Addresses.Ipv4}"
        );
        Assert.Contains("100% packet loss", denied.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nodes_behind_NAT_keep_their_connection_when_the_relay_is_lost()
    {
        var (relay, _) = (await MachineAsync(), await MachineAsync());
        var (c, d) = (await MachineAsync(isBehindNat: true), await MachineAsync(isBehindNat: true));
        await TurnOnAsync();

        // A line that drops large packets, and tells nobody.
        await ShellAsync(_lan, $"ip link set {c.Name} mtu 1400");
        await ReachesAsync(c, d);
        var connection = await ConnectAsync(c.Pod.Network, d);
        await TransferAsync(connection);
        await TransferAsync(await ConnectAsync(relay.Pod.Network, c));

        await ShellAsync(_lan, $"ip link set {relay.Name} down");
        c.Unreachable = d.Unreachable = [relay.Name];
        await TransferAsync(connection);
    }

    [Fact]
    public async Task A_port_that_is_taken_is_reported_and_a_damaged_key_is_replaced()
    {
        var (a, b) = (await MachineAsync(), await MachineAsync());
        await File.WriteAllTextAsync(a.KeyFile, """{"current":{"private":"x"}}""");
        await TellAsync(null);
        using (var squatter = SocketIn(a.Host.Path, SocketType.Dgram))
        {
            squatter.Bind(new IPEndPoint(IPAddress.Any, 6444));
            await TellAsync(EncryptionMode.On);
            Assert.Contains("can't use UDP port 6444", a.Report?.Problem, StringComparison.Ordinal);
            Assert.DoesNotContain("10.244.2.0", await a.Host.RunAsync("ip", "route"), StringComparison.Ordinal);
        }

        await TellAsync(EncryptionMode.On);
        await ReachesAsync(a, b);
    }

    [Fact]
    public async Task The_preflight_check_finds_a_working_WireGuard() =>
        Assert.Empty(await NetworkProbe.TryWireGuardAsync(default));

    static Task<string> ShellAsync(Host host, string script) => host.RunAsync("bash", "-ec", script);

    static Socket SocketIn(string network, SocketType type) =>
        new NetworkNamespace(network).Run(() => new Socket(AddressFamily.InterNetwork, type, ProtocolType.Unspecified));

    static Task SeesAsync(string source, string from, string address, int port = 8080) =>
        Eventually.HoldsAsync(
            () => PodServer.Ask(from, address, port).Contains($" sees {source}", StringComparison.Ordinal),
            $"{address} to see {source}"
        );

    static Task ReachesAsync(MeshMachine from, MeshMachine to) =>
        SeesAsync($"{from.Addresses.Ipv4}", from.Pod.Network, $"{to.Addresses.Ipv4}");

    static async Task<byte[]> ReadAsync(Stream stream, int length)
    {
        using CancellationTokenSource late = new(TimeSpan.FromSeconds(150));
        var received = new byte[length];
        await stream.ReadExactlyAsync(received, late.Token);
        return received;
    }

    /// <summary>Full-sized packets in both directions.</summary>
    static async Task TransferAsync((Stream Client, Stream Server) ends)
    {
        var sent = System.Security.Cryptography.RandomNumberGenerator.GetBytes(50_000);
        var writes = Task.WhenAll(ends.Client.WriteAsync(sent).AsTask(), ends.Server.WriteAsync(sent).AsTask());
        Assert.Equal(sent, await ReadAsync(ends.Server, sent.Length));
        Assert.Equal(sent, await ReadAsync(ends.Client, sent.Length));
        await writes;
    }

    async Task<(Stream Client, Stream Server)> ConnectAsync(string from, MeshMachine to)
    {
        using var listener = SocketIn(to.Pod.Network, SocketType.Stream);
        listener.Bind(new IPEndPoint(to.Addresses.Ipv4, 0));
        listener.Listen();
        var client = SocketIn(from, SocketType.Stream);
        await client.ConnectAsync(listener.LocalEndPoint!);
        NetworkStream[] ends = [new(client, ownsSocket: true), new(await listener.AcceptAsync(), ownsSocket: true)];
        _made.AddRange(ends);
        return (ends[0], ends[1]);
    }

    async Task TellAsync(EncryptionMode? mode)
    {
        var entries = _all.ConvertAll(each => each.Entry);
        foreach (var machine in _all)
            await machine.TellAsync(mode, entries);
    }

    async Task TurnOnAsync()
    {
        await TellAsync(EncryptionMode.Preparing);
        Assert.All(_all, machine =>
            Assert.StartsWith("it has no WireGuard tunnel", machine.Report?.Problem, StringComparison.Ordinal)
        );
        await TellAsync(EncryptionMode.Preparing); // now with their keys
        await Eventually.HoldsAsync(
            () => _all.TrueForAll(machine => machine.Report is { Ready: true }),
            "tunnels",
            () => string.Join('\n', _all.Select(machine => machine.Report))
        );
        await TellAsync(EncryptionMode.On);
    }

    async Task<MeshMachine> MachineAsync(bool isBehindNat = false)
    {
        MeshMachine machine = new(_directory, _all.Count + 1, isBehindNat);
        await machine.StartAsync();
        _all.Add(machine);
        await ShellAsync(
            _lan,
            $"ip link add {machine.Name} up master lan type veth peer name eth0 netns {machine.Host.Path}"
        );
        await ShellAsync(machine.Host, $"ip address add {machine.PublicAddress}/24 dev eth0; ip link set eth0 up");
        if (isBehindNat)
        {
            Host router = new(_directory, $"{machine.Name}-router");
            _made.Add(router);
            await NatRouter.InsertAsync(router.Path, machine.Host.Path, machine.PublicAddress, oneToOne: false);
        }

        return machine;
    }
}
