using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;

namespace Orchestrator.Ingress.Routing;

/// <summary>Who is at the other end of a connection, as limits and lists of networks see it.</summary>
static class Peers
{
    const int NetworkBytes = 8; // of an IPv6 address
    const int MappedPrefixBits = 96;

    /// <summary>What one client has: an IPv4 address, or a /64 of IPv6, of which everybody has a whole one.</summary>
    public static string NetworkOf(IPAddress? address) => address switch
    {
        null => "", // not a connection of the network
        { AddressFamily: AddressFamily.InterNetworkV6, IsIPv4MappedToIPv6: false } => Convert.ToHexString(address.GetAddressBytes().AsSpan(0, NetworkBytes)),
        _ => Plain(address).ToString(),
    };

    /// <summary>True when the other end of a connection is in one of the networks.</summary>
    public static bool Have(this IReadOnlyList<IPNetwork> networks, EndPoint? peer) => networks.Have((peer as IPEndPoint)?.Address);

    public static bool Have(this IReadOnlyList<IPNetwork> networks, IPAddress? address) =>
        networks.Count > 0 && address is not null && Plain(address) is var plain && networks.Any(network => Plain(network).Contains(plain));

    /// <summary>A dual-stack listener or proxy reports IPv4 clients as ::ffff:a.b.c.d, which pods and logs should not see.</summary>
    public static RequestDelegate Unmap(RequestDelegate next) => context =>
    {
        if (context.Connection.RemoteIpAddress is { IsIPv4MappedToIPv6: true } mapped) context.Connection.RemoteIpAddress = mapped.MapToIPv4();
        return next(context);
    };

    static IPNetwork Plain(IPNetwork network) =>
        network.BaseAddress.IsIPv4MappedToIPv6 ? new(network.BaseAddress.MapToIPv4(), network.PrefixLength - MappedPrefixBits) : network;

    static IPAddress Plain(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
}
