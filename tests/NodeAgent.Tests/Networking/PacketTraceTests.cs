using System.Net;
using System.Net.Sockets;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.NodeAgent.Networking.Firewall;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Networking;

public sealed class PacketTraceTests : TwoNodeTests
{
    static readonly NeededPort[] Ports =
    [
        new(6440, ProtocolType.Tcp),
        new(4789, ProtocolType.Udp),
        new(80, ProtocolType.Tcp) { IsPublic = true },
    ];

    [Theory]
    [InlineData("ip", "192.0.2.1", "192.0.2.2")]
    [InlineData("ip6", "2001:db8::1", "2001:db8::2")]
    public async Task A_trace_predicts_what_a_real_connection_meets(string family, string own, string peer)
    {
        await A.ShellAsync("ip address add 2001:db8::1/64 dev cable nodad; sysctl net.ipv6.icmp.ratelimit=0");
        await B.ShellAsync($"ip address add 2001:db8::2/64 dev cable nodad; busybox ping -c 1 -W 10 {own}");
        Random random = new(Cases.Seed);
        string[] matches =
        [
            "",
            "iifname cable",
            "iifname != cable",
            $"{family} saddr {peer}",
            "ct state new",
            "ct state invalid",
            "fib saddr . iif oif missing",
        ];
        string[] verdicts = ["accept", "drop", "reject", "reject with tcp reset"];
        var ports = Enumerable.Range(7000, 16).ToList();
        var rules = ports
            .Concat(ports)
            .Select(port => $"tcp dport {port} {random.GetItems(matches, 1)[0]} {random.GetItems(verdicts, 1)[0]};");
        await A.ShellAsync(
            $"nft 'table inet wall {{ chain in {{ type filter hook input priority 0; {string.Concat(rules)} }}; }}'"
        );
        _made.AddRange(ports.Select(port => new PodServer("a", A.Host.Path, port)));
        await B.ShellAsync(
            "nft 'table inet seen { chain in { type filter hook prerouting priority 0; meta l4proto { 1, 6 } counter; icmpv6 type 1 counter; }; }'"
        );

        var traced = await new PacketTrace(A.Host.Namespace).ArrivingAsync(
            A.Host.Namespace.WithLinks(links => links.Index("cable")),
            ports.ConvertAll(port => new TestPacket(
                IPAddress.Parse(peer),
                IPAddress.Parse(own),
                ProtocolType.Tcp,
                port
            )),
            default
        );

        Assert.DoesNotMatch("packets [1-9]", await B.ShellAsync("nft list table inet seen"));
        Assert.Equal(await Task.WhenAll(ports.Select(port => ConnectAsync(new(IPAddress.Parse(own), port)))), traced);
    }

    [Theory]
    [InlineData("for c in INPUT FORWARD; do iptables-nft -A $c -j REJECT; done")]
    [InlineData("for c in INPUT FORWARD OUTPUT; do iptables-legacy -P $c DROP; done")]
    [InlineData("iptables-nft -A INPUT -i cable -p tcp -j DROP; iptables-nft -A FORWARD -s 10.0.0.0/8 -j DROP")]
    [InlineData(
        "nft add table inet own; for h in input forward output; do nft \"add chain inet own $h { type filter hook $h priority 0; policy drop; }\"; done"
    )]
    public async Task The_check_changes_nothing_and_its_remedy_is_enough(string firewall)
    {
        await A.ShellAsync(firewall);
        var before = await A.SnapshotAsync();

        var problems = await CheckAsync();

        Assert.Equal(before, await A.SnapshotAsync());
        Assert.NotEmpty(problems);
        foreach (var problem in problems)
            await A.ShellAsync(
                problem.Message.Split('`')[1].Replace(" && netfilter-persistent save", "", StringComparison.Ordinal)
            );
        Assert.Empty(await CheckAsync());
        await StartAsync(cluster => cluster with { TunnelsAll = true });
        AssertPodsConnect();
    }

    [Fact]
    public async Task The_remedy_leaves_a_table_alone_that_only_filters_forwarding()
    {
        await A.ShellAsync("iptables-legacy -P INPUT DROP; iptables-nft -A FORWARD -p tcp --dport 80 -j DROP");

        Assert.StartsWith("chain iptables-legacy INPUT blocks", (await CheckPortsAsync())?.Message);
    }

    [Fact]
    public async Task Ports_that_are_open_to_certain_machines_fail_only_for_a_known_other()
    {
        await A.ShellAsync("iptables-nft -P INPUT DROP; iptables-nft -A INPUT -s 203.0.113.7 -j ACCEPT");

        Assert.False((await CheckPortsAsync())?.IsFatal);
        Assert.True((await CheckPortsAsync(B.Peer.Address))?.IsFatal);
    }

    [Fact]
    public async Task Public_listeners_are_reported_with_what_a_stranger_meets()
    {
        await StartAsync(cluster => cluster with { TunnelsAll = true });
        using PodServer ssh = new("", A.Host.Path, 22),
            published = new("", A.Host.Path, 8080);
        OutcomeLog log = new(TimeProvider.System);
        ExposureScan scan = new(log, A.Peer.Address, A.Peer.Address, TimeProvider.System, A.Host.Path);
        Assert.Equal("TCP 22 open, TCP 8080 open, UDP 22 open, UDP 4789 blocked, UDP 8080 open", await ScanAsync());

        await A.ShellAsync(
            $"iptables-nft -A INPUT ! -p udp -j DROP; iptables-nft -t nat -A PREROUTING -p tcp --dport 8080 -j DNAT --to {A.PodIp}"
        );

        Assert.Equal(
            "TCP 22 blocked, TCP 8080 forwarded, UDP 22 open, UDP 4789 blocked, UDP 8080 open",
            await ScanAsync()
        );

        async Task<string> ScanAsync()
        {
            await scan.MeasureAsync(default);
            return string.Join(
                ", ",
                log.Report()
                    .Outcomes.Where(each => each.Target.Contains(' '))
                    .Select(each => $"{each.Target["192.0.2.1 ".Length..]} {each.Message.Split(' ')[0]}")
                    .Order(StringComparer.Ordinal)
            );
        }
    }

    Task<HostProblem?> CheckPortsAsync(params IPAddress[] peers) =>
        new PortCheck(A.Peer.Address, peers, A.Host.Path).RunAsync(Ports, default);

    async Task<List<HostProblem>> CheckAsync() =>
        [
            .. new[]
            {
                await CheckPortsAsync(),
                await new PodPathCheck(Pods, new(A.Peer.Address, 6440), A.Host.Path).RunAsync(default),
            }.OfType<HostProblem>(),
        ];

    // The kernel's own timeout, which no load can cause for a packet that was answered.
    async Task<Verdict> ConnectAsync(IPEndPoint to)
    {
        const int TcpUserTimeout = 18;
        using var socket = B.Host.Namespace.Run(() =>
            new Socket(to.AddressFamily, SocketType.Stream, ProtocolType.Tcp)
        );
        socket.SetRawSocketOption((int)ProtocolType.Tcp, TcpUserTimeout, BitConverter.GetBytes(1500));
        try
        {
            await socket.ConnectAsync(to);
            return Verdict.Accepted;
        }
        catch (SocketException failure)
        {
            return failure.SocketErrorCode == SocketError.TimedOut ? Verdict.Dropped : Verdict.Rejected;
        }
    }
}
