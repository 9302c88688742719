using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Networking;

namespace Orchestrator.NodeAgent.Tests.Networking;

public sealed class TunnelFallbackTests : TwoNodeTests
{
    const string DropPodAddresses =
        "nft 'table ip cloud { chain in { type filter hook prerouting priority -300; iifname cable ip saddr 10.244.0.0/16 drop; }; }'";

    [Fact]
    public async Task Both_nodes_move_to_the_tunnel_if_one_direction_is_dropped_and_stay_after_a_restart()
    {
        await B.ShellAsync(DropPodAddresses);
        await StartAsync(WithFallback);

        await ProbeAsync(A, B);
        await ProbeAsync(A);
        await ProbeAsync(B);

        AssertPodsConnect();
        await StartAsync(WithFallback);
        Assert.Equal([B.Peer, A.Peer], A.Network.Tunnelled.Concat(B.Network.Tunnelled));
        AssertPodsConnect();
        await StartAsync(); // the operator chooses cross-subnet
        await ProbeAsync(A);
        Assert.Null(A.Network.TunnelIndex);
    }

    [Fact]
    public async Task An_outage_leaves_the_direct_route()
    {
        await StartAsync(WithFallback);
        await B.ShellAsync("nft 'table ip down { chain in { type filter hook input priority 0; policy drop; }; }'");
        await ProbeAsync(A, B);
        Assert.Equal(PeerPath.Standby, A.Network.PathTo(B.Peer));

        await B.ShellAsync("nft delete table ip down");
        AssertPodsConnect();
        await ProbeAsync(A, B);

        Assert.Null(A.Network.TunnelIndex ?? B.Network.TunnelIndex);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Pods_connect_over_a_link_of_1280_bytes(bool isDualStack)
    {
        await Task.WhenAll(A.ShellAsync("ip link set cable mtu 1280"), B.ShellAsync("ip link set cable mtu 1280"));
        Ipv6Plan? plan = isDualStack ? new(IPNetwork.Parse("fd6a:52c1:90e7::/48"), Pods.ToNetwork()) : null;

        await StartAsync(cluster => cluster with { TunnelsAll = true, Ipv6 = plan });

        AssertPodsConnect();
        var target = A.Cluster?.Ipv6RangeOf(B.Peer.PodRange)?.At(2).ToString() ?? B.PodIp;
        await A.ShellAsync($"nsenter --net={A.Pod.Network} busybox ping -c 1 -W 5 -s 4000 {target}");
    }

    [Fact]
    public async Task The_tunnel_accepts_a_node_by_its_advertised_address_only()
    {
        await StartAsync(cluster => cluster with { TunnelsAll = true });
        await B.ShellAsync("ip address add 192.0.2.9/24 dev cable");
        B.Peer = B.Peer with { Address = IPAddress.Parse("192.0.2.9") };

        await B.StartAsync(new(Pods, B.Peer.PodRange, [A.Peer, B.Peer], TunnelsAll: true));

        var received = await ReceivedAsync();
        await B.ShellAsync($"! busybox ping -c 1 -W 1 {A.PodIp}");
        Assert.Equal(received, await ReceivedAsync());
        await StartAsync(cluster => cluster with { TunnelsAll = true });
        AssertPodsConnect();

        Task<string> ReceivedAsync() => A.ShellAsync("set -- $(grep orch0x: /proc/net/dev); echo $3");
    }

    [Fact]
    public async Task A_taken_port_is_reported_and_costs_only_the_tunnel()
    {
        using PodServer other = new("other", A.Host.Path, Tunnel.Port);

        await StartAsync(cluster => cluster with { TunnelsAll = true });

        Assert.Equal(Tunnel.PortTaken, A.Network.Conflict);
        Assert.Equal("a sees 10.244.1.1", PodServer.Ask(A.Host.Path, A.PodIp, 8080));
    }

    static ClusterNetwork WithFallback(ClusterNetwork cluster) => cluster with { TunnelFallback = true };

    static Task<bool[]> ProbeAsync(params TestNode[] nodes) =>
        Task.WhenAll(
            nodes.Select(node =>
                new PeerProbe(
                    node.Host.Namespace,
                    () => node.Cluster,
                    node.Network,
                    TimeProvider.System,
                    NullLogger.Instance
                ).ProbeAsync(default)
            )
        );
}
