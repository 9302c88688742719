using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Orchestrator.NodeAgent.Networking.Firewall;

/// <summary>The first packet of a connection. Source: RFC 791, 8200, 9293 and 768.</summary>
sealed record TestPacket(IPAddress From, IPAddress To, ProtocolType Protocol, int Port)
{
    const byte HopLimit = 64;

    /// <summary>Of a datagram; an even number of bytes.</summary>
    public byte[] Payload { get; init; } = [];

    public bool IsIpv6 => To.AddressFamily == AddressFamily.InterNetworkV6;

    /// <summary>From the IP header on.</summary>
    public byte[] ToBytes(int sourcePort)
    {
        byte[] addresses = [.. From.GetAddressBytes(), .. To.GetAddressBytes()];

        // The SYN has an MSS option, since hardened hosts drop one without.
        var rest =
            Protocol == ProtocolType.Tcp
                ? Convert.FromHexString("00000001" + "00000000" + "6002faf0" + "00000000" + "020404c4")
                : [.. Word(8 + Payload.Length), 0, 0, .. Payload];
        byte[] segment = [.. Word(sourcePort), .. Word(Port), .. rest];
        Checksum([.. addresses, .. Word((int)Protocol), .. Word(segment.Length), .. segment])
            .CopyTo(segment, Protocol == ProtocolType.Tcp ? 16 : 6);
        if (IsIpv6)
            return [0x60, 0, 0, 0, .. Word(segment.Length), (byte)Protocol, HopLimit, .. addresses, .. segment];
        byte[] header =
        [
            0x45,
            0,
            .. Word(20 + segment.Length),
            0,
            1,
            0x40,
            0,
            HopLimit,
            (byte)Protocol,
            0,
            0,
            .. addresses,
        ];
        Checksum(header).CopyTo(header, 10);
        return [.. header, .. segment];
    }

    static byte[] Word(int value) => [(byte)(value >> 8), (byte)value];

    // RFC 1071. It is never 0, which to UDP means none.
    static byte[] Checksum(byte[] bytes) =>
        Word(0xffff - (bytes.Chunk(2).Sum(pair => BinaryPrimitives.ReadUInt16BigEndian(pair)) % 0xffff));
}
