using Orchestrator.Model.Services;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>The words that nft has for a family of addresses. Source: nft(8).</summary>
/// <param name="Family">Which one.</param>
/// <param name="Word">Of its tables and of the fields of its packets.</param>
/// <param name="Type">Of its addresses in maps and sets.</param>
/// <param name="Loopback">What never leaves the machine.</param>
/// <param name="Unreachable">What refuses a packet to a port that nobody serves.</param>
/// <param name="Control">The protocol by which machines find out about each other and about packets that don't arrive.</param>
sealed record NftFamily(IpFamily Family, string Word, string Type, string Loopback, string Unreachable, string Control)
{
    public static NftFamily Ipv4 { get; } = new(IpFamily.IPv4, "ip", "ipv4_addr", "127.0.0.0/8", "icmp port-unreachable", "icmp");

    public static NftFamily Ipv6 { get; } = new(IpFamily.IPv6, "ip6", "ipv6_addr", "::1", "icmpv6 port-unreachable", "ipv6-icmp");

    public static NftFamily Of(IpFamily family) => family == IpFamily.IPv6 ? Ipv6 : Ipv4;

    public static NftFamily Of(System.Net.IPAddress address) => address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetworkV6 ? Ipv6 : Ipv4;

    /// <summary>What takes a table away, whether it is there or not.</summary>
    public string Without(string table) => $"table {Word} {table} {{ }}\ndelete table {Word} {table}\n";
}
