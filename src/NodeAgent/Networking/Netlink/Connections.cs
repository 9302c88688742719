using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Networking.Netlink;

/// <summary>
/// The kernel's table of tracked connections, as far as they were led elsewhere: whatever else a client sends goes to the same pod, also when that was withdrawn.
/// Source: linux/netfilter/nfnetlink_conntrack.h and nf_conntrack_common.h.
/// </summary>
static class Connections
{
    const ushort ListType = (1 << 8) | 1;
    const ushort DeleteType = (1 << 8) | 2;
    const ushort TupleOriginal = 1, TupleReply = 2, Status = 3, Zone = 18, StatusMask = 26;
    const ushort TupleIp = 1, TupleProtocol = 2;
    const ushort IpSource = 1, Ipv6Source = 3;
    const ushort ProtocolNumber = 1, SourcePort = 2, DestinationPort = 3;
    const ushort NestedFlag = 0x8000;
    const ushort TypeMask = 0x3fff;
    const byte AfInet = 2, AfInet6 = 10;
    const byte Tcp = 6, Udp = 17;
    const uint Answered = 1 << 1, Masqueraded = 1 << 4, LedElsewhere = 1 << 5; // IPS_SEEN_REPLY, IPS_SRC_NAT, IPS_DST_NAT
    const int NetfilterProtocol = 12;

    /// <summary>Forgets UDP flows to these addresses and ports: they have no end that the kernel could see. Hands back how many there were.</summary>
    public static int ForgetUdp(IReadOnlySet<IPEndPoint> targets) => Forget(Udp, LedElsewhere, targets);

    /// <summary>Forgets UDP flows to these ports that are led nowhere, though there is a pod for them now: whoever goes on sending would never get to it. Hands back how many there were.</summary>
    public static int ForgetUnledUdp(IReadOnlySet<int> ports) => (Ipv6.IsThere ? [AfInet, AfInet6] : (byte[])[AfInet]).Sum(family =>
        Forget(family, LedElsewhere | Masqueraded, 0, (original, _) => PortOf(original, Udp, DestinationPort) is { } port && ports.Contains(port)));

    /// <summary>Forgets all TCP connections that are led to these addresses and ports. What a client sends next goes to a pod that does not know it and says so. Hands back how many there were.</summary>
    public static int ForgetTcp(IReadOnlySet<IPEndPoint> targets) => Forget(Tcp, LedElsewhere, targets);

    /// <summary>Forgets TCP connections that these addresses and ports were asked for and never answered. Hands back how many there were.</summary>
    public static int ForgetUnanswered(IReadOnlySet<IPEndPoint> targets) => Forget(Tcp, LedElsewhere | Answered, targets);

    /// <param name="mask">What counts of a connection's status; of that, it is led elsewhere and nothing else.</param>
    static int Forget(byte protocol, uint mask, IReadOnlySet<IPEndPoint> targets) =>
        targets.GroupBy(target => target.AddressFamily).Sum(same => Forget(same.Key == AddressFamily.InterNetworkV6 ? AfInet6 : AfInet, mask, LedElsewhere, (_, reply) => IsOf(protocol, reply, targets)));

    /// <param name="wanted">The bits of the mask that are set.</param>
    /// <param name="which">By the packets' addresses as they were sent, and as they are answered.</param>
    static int Forget(byte addresses, uint mask, uint wanted, Func<byte[], byte[], bool> which)
    {
        using NetlinkSocket socket = new(NetfilterProtocol);
        ReadOnlySpan<byte> family = [addresses, 0, 0, 0];
        List<(byte[] Tuple, byte[]? Zone)> found = [];
        // The kernel leaves out the others, which may be many; an old one hands them over too.
        var list = new NetlinkMessage(ListType, RequestFlags.Request | RequestFlags.Dump).Fixed(family).Bytes(Status, BigEndian(wanted)).Bytes(StatusMask, BigEndian(mask));
        var errno = socket.Exchange(list, "tracked connections", (_, body) =>
        {
            var attributes = Read(body.AsSpan(4));
            if (Matches(attributes) && attributes.GetValueOrDefault(TupleOriginal) is { } original && attributes.GetValueOrDefault(TupleReply) is { } reply && which(original, reply))
                found.Add((original, attributes.GetValueOrDefault(Zone)));
        });
        if (errno != 0) throw new SyscallException("ctnetlink get", errno, "tracked connections");
        foreach (var (tuple, zone) in found)
        {
            // A retransmitted SYN may have got its reply since the dump. Without its entry, that connection would hang.
            var isDue = (mask & Answered) == 0;
            errno = isDue ? 0 : socket.Exchange(About(ListType, tuple, zone), "tracked connection", (_, body) => isDue = Matches(Read(body.AsSpan(4))));
            if (isDue) errno = socket.TrySend(About(DeleteType, tuple, zone), "tracked connection");
            if (errno is not (0 or Errno.Enoent)) throw new SyscallException("ctnetlink delete", errno, "tracked connection");
        }

        return found.Count;

        bool Matches(Dictionary<ushort, byte[]> attributes) =>
            attributes.GetValueOrDefault(Status) is { Length: 4 } status && (BinaryPrimitives.ReadUInt32BigEndian(status) & mask) == wanted;

        NetlinkMessage About(ushort type, byte[] tuple, byte[]? zone)
        {
            var message = new NetlinkMessage(type, RequestFlags.Request | RequestFlags.Acknowledge).Fixed([addresses, 0, 0, 0]).Bytes(TupleOriginal | NestedFlag, tuple);
            return zone is null ? message : message.Bytes(Zone, zone);
        }
    }

    // Whoever answers is the pod, whatever address was asked.
    static bool IsOf(byte protocol, byte[] reply, IReadOnlySet<IPEndPoint> targets)
    {
        return PortOf(reply, protocol, SourcePort) is { } port && Read(reply).GetValueOrDefault(TupleIp) is { } ip
            && Either(ip, IpSource, Ipv6Source) is { } source && targets.Contains(new IPEndPoint(new IPAddress(source), port));
    }

    // Null for another protocol.
    static int? PortOf(byte[] tuple, byte protocol, ushort end) => Read(tuple).GetValueOrDefault(TupleProtocol) is { } ports && Read(ports) is var read
        && read.GetValueOrDefault(ProtocolNumber) is [var number] && number == protocol && read.GetValueOrDefault(end) is { Length: 2 } port
        ? BinaryPrimitives.ReadUInt16BigEndian(port)
        : null;

    static byte[] BigEndian(uint value)
    {
        var bytes = new byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, value);
        return bytes;
    }

    static byte[]? Either(byte[] addresses, ushort ipv4, ushort ipv6) => Read(addresses) is var read && read.GetValueOrDefault(ipv4) is { } found ? found : read.GetValueOrDefault(ipv6);

    static Dictionary<ushort, byte[]> Read(ReadOnlySpan<byte> data)
    {
        Dictionary<ushort, byte[]> attributes = [];
        while (data.Length >= 4)
        {
            int length = BinaryPrimitives.ReadUInt16LittleEndian(data);
            if (length < 4 || length > data.Length) break;
            attributes[(ushort)(BinaryPrimitives.ReadUInt16LittleEndian(data[2..]) & TypeMask)] = data[4..length].ToArray();
            data = data[Math.Min(data.Length, (length + 3) & ~3)..];
        }

        return attributes;
    }
}
