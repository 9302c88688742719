using System.Net;
using System.Net.Sockets;
using Orchestrator.NodeAgent.Networking.Netlink;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>
/// The way to nodes that no link is shared with: VXLAN between the nodes' addresses. Everything about the other end follows from its range of pods, so nothing is learned
/// from packets. Source: RFC 7348.
/// </summary>
sealed class Tunnel(string name)
{
    /// <summary>What IANA has for it; a firewall between nodes has to let it pass.</summary>
    public const ushort Port = 4789;

    /// <summary>What the outer heads take: Ethernet 14, IPv4 20, UDP 8, VXLAN 8.</summary>
    public const int HeadBytes = 50;

    const int Id = 79;

    public static string PortTaken => $"another program has UDP port {Port}, which the VXLAN tunnel needs";

    public static byte[] Header => [8, 0, 0, 0, 0, 0, Id, 0];

    public string Name => name;

    /// <summary>
    /// Leads to these nodes, and to no others, and to all for IPv6 in a cluster that has it: nodes are known to each other by IPv4 addresses, behind which no route of the other family can lead.
    /// Takes itself down when there are none.
    /// </summary>
    /// <param name="standby">Of these, only their end of the tunnel is reached.</param>
    /// <param name="local">The address that the others accept us by; null if this machine has lost it.</param>
    /// <param name="mtu">Of the pods' interfaces, in bytes.</param>
    /// <returns>The routes that lead into it.</returns>
    public IReadOnlyList<Route> Reach(NetlinkSocket socket, ClusterNetwork network, IReadOnlyList<NetworkPeer> peers, IReadOnlyList<NetworkPeer> standby, IPAddress? local, int mtu)
    {
        Links links = new(socket);
        var all = network.Ipv6 is null ? [] : network.Others.ToList();
        if (peers.Count + standby.Count + all.Count == 0)
        {
            links.Delete(name);
            return [];
        }

        var device = links.MakeVxlan(name, Mac(network.OwnRange), Id, local is { AddressFamily: AddressFamily.InterNetwork } ? local : IPAddress.Any, Port, mtu);
        Ipv6.Distrust(name);
        links.AddAddress(device, new AddressRange(network.OwnRange.First, 32), network.OwnRange.First);
        links.SetUp(device);
        var ends = peers.Select(peer => (Peer: peer, Range: peer.PodRange, Gateway: peer.PodRange.First))
            .Concat(standby.Select(peer => (Peer: peer, Range: AddressRange.Only(peer.PodRange.First), Gateway: peer.PodRange.First)))
            .Concat(all.Select(peer => (Peer: peer, Range: network.Ipv6RangeOf(peer.PodRange)!, Gateway: network.Ipv6RangeOf(peer.PodRange)!.At(1)))).ToList(); // there are all only with IPv6
        new Neighbours(socket, device).Set([.. ends.Select(end => new Neighbour(end.Gateway, Convert.ToHexString(Mac(end.Peer.PodRange)), end.Peer.Address))]);
        return [.. ends.Select(end => new Route(end.Range, end.Gateway, device))];
    }

    /// <summary>
    /// nftables chains that admit only the cluster's nodes, at our advertised address, and no container that is masqueraded as a node.
    /// Other programs' VXLAN networks on this port are not affected.
    /// </summary>
    public static string Filter(ClusterNetwork network, IPAddress? bindAddress)
    {
        var ours = $"udp dport {Port} @th,96,24 {Id}";
        var (nodes, own) = (Elements(network.Peers.Select(peer => peer.Address)), Elements([network.OwnAddress, bindAddress]));
        return $$"""
            set nodes { type ipv4_addr; {{nodes}} }
            set own { type ipv4_addr; {{own}} }
            chain tunnel_input {
                type filter hook input priority filter - 5
                {{ours}} ip saddr != @nodes counter drop
                {{ours}} ip daddr != @own counter drop
            }
            chain tunnel_forward { type filter hook forward priority filter - 5; {{ours}} ip daddr @nodes ip saddr != @nodes counter drop; }
            """;

        static string Elements(IEnumerable<IPAddress?> addresses) =>
            string.Join(", ", addresses.Where(each => each?.AddressFamily == AddressFamily.InterNetwork).Distinct()) is [_, ..] list ? $"elements = {{ {list} }};" : "";
    }

    static byte[] Mac(AddressRange range) => [0x02, 0x56, .. range.First.GetAddressBytes()];
}
