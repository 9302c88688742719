using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>
/// A range of addresses in CIDR notation: its first address and its prefix length. Host bits are cut on making.
/// </summary>
public sealed record AddressRange
{
    const int Ipv4Bits = 32, Ipv6Bits = 128;

    readonly UInt128 _first;

    /// <summary>Makes the range that an address with a prefix length lies in.</summary>
    public AddressRange(IPAddress address, int prefixLength)
    {
        Family = address.AddressFamily;
        ArgumentOutOfRangeException.ThrowIfGreaterThan(prefixLength, Bits);
        ArgumentOutOfRangeException.ThrowIfNegative(prefixLength);
        PrefixLength = prefixLength;
        _first = ToNumber(address) & ~Rest;
    }

    /// <summary>The same range.</summary>
    public AddressRange(IPNetwork network) : this(network.BaseAddress, network.PrefixLength)
    {
    }

    public AddressFamily Family { get; }

    /// <summary>The bits that all its addresses share, 0 to 32, or to 128 of IPv6.</summary>
    public int PrefixLength { get; }

    /// <summary>Its lowest address: the network's own name.</summary>
    public IPAddress First => FromNumber(_first);

    /// <summary>Its highest address: the broadcast address.</summary>
    public IPAddress Last => FromNumber(_first | Rest);

    /// <summary>How many addresses it has; the largest number for more.</summary>
    public long Count => Bits - PrefixLength < 63 ? 1L << (Bits - PrefixLength) : long.MaxValue;

    int Bits => Family == AddressFamily.InterNetworkV6 ? Ipv6Bits : Ipv4Bits;

    UInt128 Rest => PrefixLength == Bits ? 0 : UInt128.MaxValue >> (Ipv6Bits - Bits + PrefixLength);

    /// <summary>A range of one address.</summary>
    public static AddressRange Only(IPAddress address) => new(address, address.AddressFamily == AddressFamily.InterNetworkV6 ? Ipv6Bits : Ipv4Bits);

    /// <summary>The address this many steps from the first.</summary>
    public IPAddress At(long offset) => FromNumber(_first + (UInt128)offset);

    /// <summary>How far an address is from the first; null when it lies outside.</summary>
    public long? OffsetOf(IPAddress address) =>
        address.AddressFamily == Family && (ToNumber(address) & ~Rest) == _first ? (long)(ToNumber(address) - _first) : null;

    /// <summary>The same as the framework has it.</summary>
    public IPNetwork ToNetwork() => new(First, PrefixLength);

    /// <summary>Reads "10.244.1.0/24", "fd00::/64".</summary>
    public static bool TryParse(string? text, [NotNullWhen(true)] out AddressRange? range)
    {
        range = null;
        var parts = (text ?? "").Split('/');
        if (parts.Length != 2 || !IPAddress.TryParse(parts[0], out var address) || !int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var length) || length > Only(address).PrefixLength) return false;
        range = new AddressRange(address, length);
        return true;
    }

    /// <exception cref="FormatException">It is no range.</exception>
    public static AddressRange Parse(string text) =>
        TryParse(text, out var range) ? range : throw new FormatException($"\"{text}\" is not a CIDR such as 10.244.1.0/24");

    /// <inheritdoc/>
    public override string ToString() => $"{First}/{PrefixLength}";

    static UInt128 ToNumber(IPAddress address)
    {
        var bytes = address.GetAddressBytes();
        return bytes.Length == sizeof(uint) ? BinaryPrimitives.ReadUInt32BigEndian(bytes) : BinaryPrimitives.ReadUInt128BigEndian(bytes);
    }

    IPAddress FromNumber(UInt128 number)
    {
        Span<byte> bytes = stackalloc byte[Ipv6Bits / 8];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, number);
        return new IPAddress(Bits == Ipv6Bits ? bytes : bytes[^sizeof(uint)..]);
    }
}
