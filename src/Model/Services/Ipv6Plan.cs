using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Orchestrator.Model.Services;

/// <summary>
/// How IPv6 addresses follow from the IPv4 ones in a cluster of both families: out of one /48 every node has the /64 with the number of its range of pods, every pod the number in it that its
/// IPv4 address has in the node's, every service the number in the last subnet that its IPv4 address has among services. So each is given once, for both. Source: RFC 4193 for the /48.
/// </summary>
public sealed record Ipv6Plan
{
    /// <summary>The prefix length of a cluster's IPv6 addresses.</summary>
    public const int PrefixLength = 48;

    const int NodePrefixLength = 64, ServicePrefixLength = 112, ServiceSubnet = 0xffff, AddressBytes = 16, SubnetAt = 6, NumberAt = 12;

    readonly IPNetwork _pods;

    /// <param name="prefix">The cluster's /48.</param>
    /// <param name="pods">The range of all pods' IPv4 addresses.</param>
    public Ipv6Plan(IPNetwork prefix, IPNetwork pods)
    {
        if (!IsPrefix(prefix)) throw new ArgumentException($"{prefix} is not an IPv6 prefix of length {PrefixLength}", nameof(prefix));
        (Prefix, _pods) = (prefix, pods);
        Services = new IPNetwork(At(ServiceSubnet, 0), ServicePrefixLength);
    }

    /// <summary>All addresses of the cluster, pods' and services'.</summary>
    public IPNetwork Prefix { get; }

    /// <summary>Those of services.</summary>
    public IPNetwork Services { get; }

    /// <summary>Whether a network can be a cluster's prefix.</summary>
    public static bool IsPrefix(IPNetwork network) => network.BaseAddress.AddressFamily == AddressFamily.InterNetworkV6 && network.PrefixLength == PrefixLength;

    /// <summary>The addresses of a node's pods.</summary>
    /// <param name="podRange">Its range of IPv4 addresses, of 256 or fewer.</param>
    public IPNetwork RangeOf(IPNetwork podRange) => new(At((int)((NumberOf(podRange.BaseAddress) - NumberOf(_pods.BaseAddress)) >> 8), 0), NodePrefixLength);

    /// <summary>The address of the service that has this IPv4 address or would have it.</summary>
    public IPAddress ServiceOf(IPAddress address) => At(ServiceSubnet, NumberOf(address) - NumberOf(ServiceNetwork.Range.BaseAddress));

    /// <summary>The IPv4 address of the same service, had it one.</summary>
    /// <param name="service">One of <see cref="Services"/>.</param>
    public static IPAddress Ipv4Of(IPAddress service)
    {
        var bytes = new byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, NumberOf(ServiceNetwork.Range.BaseAddress) + BinaryPrimitives.ReadUInt16BigEndian(service.GetAddressBytes().AsSpan(AddressBytes - 2)));
        return new IPAddress(bytes);
    }

    IPAddress At(int subnet, uint number)
    {
        var bytes = Prefix.BaseAddress.GetAddressBytes();
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(SubnetAt), (ushort)subnet);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(NumberAt), number);
        return new IPAddress(bytes);
    }

    static uint NumberOf(IPAddress address) => BinaryPrimitives.ReadUInt32BigEndian(address.GetAddressBytes());
}
