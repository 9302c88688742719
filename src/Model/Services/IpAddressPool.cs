using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Schema;

namespace Orchestrator.Model.Services;

/// <summary>Addresses of the nodes' own link that services of type LoadBalancer get. Source: MetalLB, metallb.io/v1beta1 IPAddressPool.</summary>
public sealed record IpAddressPool() : Resource<IpAddressPoolSpec, IpAddressPoolStatus>("metallb.io/v1beta1", KindName)
{
    public const string KindName = "IPAddressPool";
}

[KnownUpstream("avoidBuggyIPs", "serviceAllocation")]
public sealed record IpAddressPoolSpec : Extensible
{
    /// <summary>Ranges such as 192.168.1.240-192.168.1.250, 192.168.1.240/28 or 2001:db8::/120.</summary>
    public IReadOnlyList<string> Addresses { get; init => field = value ?? []; } = [];

    /// <summary>False: only for services that ask for one of them.</summary>
    [Default("true")]
    public bool AutoAssign { get; init; } = true;
}

public sealed record IpAddressPoolStatus : Extensible;

/// <summary>A range of addresses as numbers, both ends included. Those of IPv4 are numbers of IPv6 as well (RFC 4291, section 2.5.5.2), so that none is in ranges of both.</summary>
public readonly record struct AddressSpan(UInt128 First, UInt128 Last)
{
    const int AddressBits = 128, Ipv4Bits = 32;

    public bool Contains(UInt128 address) => address >= First && address <= Last;

    public bool Overlaps(AddressSpan other) => First <= other.Last && other.First <= Last;

    /// <returns>Null for what is no range of addresses of one family.</returns>
    public static AddressSpan? Parse(string text)
    {
        var dash = text.IndexOf('-');
        if (dash >= 0) return NumberOf(text[..dash].Trim()) is { } first && NumberOf(text[(dash + 1)..].Trim()) is { } last && first <= last && FamilyOf(first) == FamilyOf(last) ? new AddressSpan(first, last) : null;
        return IPNetwork.TryParse(text, out var network) && NumberOf(network.BaseAddress.ToString()) is { } start ? Of(network, start) : null;
    }

    /// <summary>The addresses of a network.</summary>
    public static AddressSpan Of(IPNetwork network) => Of(network, NumberOf(network.BaseAddress.ToString())!.Value); // it is an address

    public static UInt128? NumberOf(string text) =>
        !IPAddress.TryParse(text, out var address) || address.IsIPv4MappedToIPv6 || address is { AddressFamily: AddressFamily.InterNetworkV6, ScopeId: not 0 } || (address.AddressFamily == AddressFamily.InterNetwork && address.ToString() != text)
            ? null : BinaryPrimitives.ReadUInt128BigEndian(address.MapToIPv6().GetAddressBytes());

    public static string TextOf(UInt128 number) => AddressOf(number).ToString();

    public static IpFamily FamilyOf(UInt128 number) => number >> Ipv4Bits == 0xffff ? IpFamily.IPv4 : IpFamily.IPv6;

    static AddressSpan Of(IPNetwork network, UInt128 start)
    {
        var rest = (network.BaseAddress.AddressFamily == AddressFamily.InterNetwork ? Ipv4Bits : AddressBits) - network.PrefixLength;
        return new AddressSpan(start, rest == 0 ? start : start | (UInt128.MaxValue >> (AddressBits - rest)));
    }

    static IPAddress AddressOf(UInt128 number)
    {
        var bytes = new byte[AddressBits / 8];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, number);
        var address = new IPAddress(bytes);
        return address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
    }
}
