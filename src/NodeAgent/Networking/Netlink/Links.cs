using System.Buffers.Binary;
using System.Net;
using Microsoft.Win32.SafeHandles;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Networking.Netlink;

/// <summary>
/// The network interfaces of one namespace: found, made, joined, addressed. Each call can be repeated:
/// what is there already is left as it is.
/// </summary>
sealed class Links(NetlinkSocket socket)
{
    const ushort IflaAddress = 1;
    const ushort IflaIfname = 3;
    const ushort IflaMtu = 4;
    const ushort IflaMaster = 10;
    const ushort IflaLinkinfo = 18;
    const ushort IflaGroup = 27;
    const ushort IflaNetNsFd = 28;
    const ushort IflaCarrier = 33;
    const ushort IflaInfoKind = 1;
    const ushort IflaInfoData = 2;
    const ushort IflaInfoSlaveKind = 4;
    const ushort IflaInfoSlaveData = 5;
    const ushort IflaBrportMode = 4;
    const ushort VethInfoPeer = 1;
    const ushort VxlanId = 1;
    const ushort VxlanLocal = 4;
    const ushort VxlanLearning = 7;
    const ushort VxlanPort = 15;
    const int LinkBytes = 16;
    const int AddressBytes = 8;
    const ushort IfaAddress = 1;
    const ushort IfaLocal = 2;
    const ushort IfaBroadcast = 4;
    const ushort IfaCacheInfo = 6;
    const int LifetimeBytes = 16;
    const uint IffUp = 1;
    const byte AfInet = 2;
    const byte AfInet6 = 10;
    const byte Everywhere = 0; // RT_SCOPE_UNIVERSE
    const byte WithoutDetection = 2; // IFA_F_NODAD
    const RequestFlags Make = RequestFlags.Request | RequestFlags.Acknowledge | RequestFlags.Create | RequestFlags.Exclusive;
    const RequestFlags Change = RequestFlags.Request | RequestFlags.Acknowledge;

    /// <summary>The interface's index; null when there is none of that name.</summary>
    public int? Find(string name)
    {
        int? index = null;
        var errno = socket.Exchange(new NetlinkMessage(RouteType.GetLink, Change).Link(0).Text(IflaIfname, name), name,
            (type, body) =>
            {
                if (type == (ushort)RouteType.NewLink)
                    index = BinaryPrimitives.ReadInt32LittleEndian(body.AsSpan(4));
            });
        return errno is 0 or Errno.Enodev ? index : throw new SyscallException("rtnetlink getlink", errno, name);
    }

    public int Index(string name) => Find(name) ?? throw new SyscallException("rtnetlink getlink", Errno.Enodev, name);

    public int MakeBridge(string name, ReadOnlySpan<byte> mac)
    {
        var message = new NetlinkMessage(RouteType.NewLink, Make).Link(0).Text(IflaIfname, name).Bytes(IflaAddress, mac)
            .Nested(IflaLinkinfo, info => info.Text(IflaInfoKind, "bridge"));
        Tolerate(socket.TrySend(message, $"add bridge {name}"), Errno.Eexist, $"add bridge {name}");
        var index = Index(name);
        SetMac(index, mac); // it was made for another range
        return index;
    }

    /// <summary>Makes the end of a tunnel that learns nothing by itself. Source: RFC 7348.</summary>
    /// <param name="local">The address it sends from; 0.0.0.0 for what the kernel chooses.</param>
    /// <param name="port">Over UDP.</param>
    /// <param name="mtu">In bytes, of what is inside.</param>
    public int MakeVxlan(string name, ReadOnlySpan<byte> mac, int id, IPAddress local, ushort port, int mtu)
    {
        var message = new NetlinkMessage(RouteType.NewLink, Make).Link(0).Text(IflaIfname, name).Bytes(IflaAddress, mac).Number(IflaMtu, mtu)
            .Nested(IflaLinkinfo, info => info.Text(IflaInfoKind, "vxlan").Nested(IflaInfoData, data =>
            {
                data.Number(VxlanId, id).Bytes(VxlanLearning, [0]).Bytes(VxlanPort, [(byte)(port >> 8), (byte)port]);
                data.Bytes(VxlanLocal, local.GetAddressBytes());
            }));
        Tolerate(socket.TrySend(message, $"add vxlan {name}"), Errno.Eexist, $"add vxlan {name}");
        var index = Index(name);
        // udev and network managers may replace it, but peers derive it from our range.
        SetMac(index, mac);
        if (!Nested(Nested(Attribute(index, IflaLinkinfo), IflaInfoData), VxlanLocal).SequenceEqual(local.Equals(IPAddress.Any) ? [] : local.GetAddressBytes()))
        {
            socket.Send(new NetlinkMessage(RouteType.NewLink, Change).Link(index).Nested(IflaLinkinfo, info => info.Text(IflaInfoKind, "vxlan")
                .Nested(IflaInfoData, data => data.Bytes(VxlanLocal, local.GetAddressBytes()))), $"source address of {name}");
        }

        SetMtu(index, mtu);
        return index;

        static byte[] Nested(byte[]? outer, ushort type) => NetlinkAttributes.Of(outer ?? [], 0).FirstOrDefault(each => (each.Type & 0x3fff) == type).Value ?? [];
    }

    public void SetMac(int index, ReadOnlySpan<byte> mac)
    {
        if (!mac.SequenceEqual(MacOf(index))) socket.Send(new NetlinkMessage(RouteType.NewLink, Change).Link(index).Bytes(IflaAddress, mac), $"MAC address of interface {index}");
    }

    /// <summary>Empty if it is gone.</summary>
    public string NameOf(int index) => System.Text.Encoding.UTF8.GetString(Attribute(index, IflaIfname, Errno.Enodev) ?? []).TrimEnd('\0');

    /// <summary>False if the kernel has no WireGuard.</summary>
    public bool TryMakeWireGuard(string name)
    {
        var message = new NetlinkMessage(RouteType.NewLink, Make).Link(0).Text(IflaIfname, name).Nested(IflaLinkinfo, info => info.Text(IflaInfoKind, "wireguard"));
        var errno = socket.TrySend(message, $"add wireguard {name}");
        Tolerate(errno, Errno.Enotsup, $"add wireguard {name}");
        return errno == 0;
    }

    public void SetMtu(int index, int mtu) =>
        socket.Send(new NetlinkMessage(RouteType.NewLink, Change).Link(index).Number(IflaMtu, mtu), $"MTU of interface {index}");

    /// <summary>The largest packet of the interface with an address, in bytes; null when none has it.</summary>
    public int? MtuAt(IPAddress address) => IndexAt(address) is { } index && Attribute(index, IflaMtu) is { } mtu ? BinaryPrimitives.ReadInt32LittleEndian(mtu) : null;

    /// <summary>The interface with an address; null when none has it.</summary>
    public int? IndexAt(IPAddress address) => Addresses().Where(each => each.Address.Equals(address)).Select(static each => (int?)each.Index).FirstOrDefault();

    /// <summary>The networks of the link that an address is on, of both families; none when no interface has it. An address that stands alone, as a lent one, makes no network.</summary>
    public IReadOnlyList<AddressRange> NetworksAt(IPAddress address)
    {
        var all = Addresses();
        return
        [
            .. (from own in all
                where own.Address.Equals(address)
                from each in all
                where each.Index == own.Index && each.Scope == Everywhere && each.PrefixLength < AddressRange.Only(each.Address).PrefixLength
                select new AddressRange(each.Address, each.PrefixLength)).Distinct(),
        ];
    }

    public List<(int Index, IPAddress Address, int PrefixLength, byte Scope)> Addresses()
    {
        List<(int, IPAddress, int, byte)> all = [];
        Check(socket.Exchange(new NetlinkMessage(RouteType.GetAddress, RequestFlags.Request | RequestFlags.Dump).Fixed(stackalloc byte[AddressBytes]), "addresses", (_, body) =>
        {
            if (body[0] is not (AfInet or AfInet6)) return;
            // One of IPv4 has both, and the second is its own; of IPv6 there is just the first. Source: rtnetlink(7).
            var said = NetlinkAttributes.Of(body, AddressBytes).Where(static each => each.Type is IfaAddress or IfaLocal).ToList();
            if (said.Count > 0) all.Add((BinaryPrimitives.ReadInt32LittleEndian(body.AsSpan(4)), new IPAddress(said.MaxBy(static each => each.Type).Value), body[1], body[3]));
        }), "addresses");
        return all;
    }

    public bool HasCarrier(int index) => Attribute(index, IflaCarrier) is not [0];

    /// <summary>The hardware address of an interface; null when it has none of Ethernet's kind.</summary>
    public byte[]? MacOf(int index) => Attribute(index, IflaAddress) is { Length: 6 } mac ? mac : null;

    /// <summary>Gives an interface an address of its own for so many seconds, or as many more when it has it: the kernel takes it away when they are over, whoever has died meanwhile.</summary>
    public void LendAddress(int index, IPAddress address, uint seconds)
    {
        var lifetimes = new byte[LifetimeBytes];
        // Preferred for no time: else the node's own connections to its IPv6 neighbours would come from there, and break when the address moves on. Source: RFC 6724, section 5, rules 3 and 8.
        if (address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork) BinaryPrimitives.WriteUInt32LittleEndian(lifetimes, seconds);
        BinaryPrimitives.WriteUInt32LittleEndian(lifetimes.AsSpan(4), seconds);
        socket.Send(Lent(RouteType.NewAddress, RequestFlags.Request | RequestFlags.Acknowledge | RequestFlags.Create | RequestFlags.Replace, index, address).Bytes(IfaCacheInfo, lifetimes), $"add address {address}");
    }

    /// <summary>Takes such an address away. One that is not there is fine.</summary>
    public void TakeAddress(int index, IPAddress address) =>
        Tolerate(socket.TrySend(Lent(RouteType.DelAddress, Change, index, address), $"remove address {address}"), Errno.Eaddrnotavail, $"remove address {address}");

    /// <summary>Removes an interface's addresses in a range.</summary>
    public void RemoveAddresses(int index, AddressRange range)
    {
        foreach (var (_, address, length, _) in Addresses().Where(each => each.Index == index && range.ToNetwork().Contains(each.Address)))
            Tolerate(socket.TrySend(Lent(RouteType.DelAddress, Change, index, address, length), $"remove address {address}"), Errno.Eaddrnotavail, $"remove address {address}");
    }

    static NetlinkMessage Lent(RouteType type, RequestFlags flags, int index, IPAddress address, int? prefixLength = null)
    {
        Span<byte> part = stackalloc byte[AddressBytes];
        var only = AddressRange.Only(address);
        var isIpv6 = only.Family == System.Net.Sockets.AddressFamily.InterNetworkV6;
        (part[0], part[1], part[2]) = (isIpv6 ? AfInet6 : AfInet, (byte)(prefixLength ?? only.PrefixLength), isIpv6 ? WithoutDetection : (byte)0);
        BinaryPrimitives.WriteInt32LittleEndian(part[4..], index);
        return new NetlinkMessage(type, flags).Fixed(part).Bytes(IfaLocal, address.GetAddressBytes()).Bytes(IfaAddress, address.GetAddressBytes());
    }

    byte[]? Attribute(int index, ushort attribute, int tolerated = 0)
    {
        byte[]? found = null;
        Tolerate(socket.Exchange(new NetlinkMessage(RouteType.GetLink, Change).Link(index), $"interface {index}", (type, body) =>
        {
            if (type == (ushort)RouteType.NewLink) found = NetlinkAttributes.Of(body, LinkBytes).FirstOrDefault(each => each.Type == attribute).Value;
        }), tolerated, $"interface {index}");
        return found;
    }

    /// <summary>Makes a pair of interfaces: one here, joined to the bridge, the other in another namespace.</summary>
    public void MakePair(string here, int bridge, string there, ReadOnlySpan<byte> macThere, int mtu, SafeFileHandle otherNamespace)
    {
        var mac = macThere.ToArray();
        var message = new NetlinkMessage(RouteType.NewLink, Make).Link(0).Text(IflaIfname, here).Number(IflaMaster, bridge).Number(IflaMtu, mtu)
            .Nested(IflaLinkinfo, info => info.Text(IflaInfoKind, "veth").Nested(IflaInfoData, data => data.Nested(VethInfoPeer, peer => peer
                .Link(0).Text(IflaIfname, there).Bytes(IflaAddress, mac).Number(IflaMtu, mtu).Number(IflaNetNsFd, (int)otherNamespace.DangerousGetHandle()))));
        socket.Send(message, $"add veth {here}");
    }

    /// <summary>Lets a bridge send what came from a port back to it: a pod that reaches itself through a service (bridge(8), hairpin).</summary>
    public void SetHairpin(int port) => socket.Send(new NetlinkMessage(RouteType.NewLink, Change).Link(port)
        .Nested(IflaLinkinfo, info => info.Text(IflaInfoSlaveKind, "bridge").Nested(IflaInfoSlaveData, data => data.Bytes(IflaBrportMode, [1]))), $"hairpin of interface {port}");

    /// <summary>Puts an interface in a group that others can be told by.</summary>
    public void SetGroup(int index, int group) =>
        socket.Send(new NetlinkMessage(RouteType.NewLink, Change).Link(index).Number(IflaGroup, group), $"group of interface {index}");

    public void SetUp(int index) =>
        socket.Send(new NetlinkMessage(RouteType.NewLink, Change).Link(index, IffUp, IffUp), $"set interface {index} up");

    /// <summary>Gives an interface an address, at once: one of IPv6 is not first looked for among the neighbours.</summary>
    public void AddAddress(int index, AddressRange range, IPAddress address)
    {
        Span<byte> part = stackalloc byte[AddressBytes];
        var isIpv6 = range.Family == System.Net.Sockets.AddressFamily.InterNetworkV6;
        part[0] = isIpv6 ? AfInet6 : AfInet;
        part[1] = (byte)range.PrefixLength;
        part[2] = isIpv6 ? WithoutDetection : (byte)0;
        BinaryPrimitives.WriteInt32LittleEndian(part[4..], index);
        var message = new NetlinkMessage(RouteType.NewAddress, Make).Fixed(part).Bytes(IfaLocal, address.GetAddressBytes()).Bytes(IfaAddress, address.GetAddressBytes());
        if (!isIpv6) message.Bytes(IfaBroadcast, range.Last.GetAddressBytes());
        Tolerate(socket.TrySend(message, $"add address {address}"), Errno.Eexist, $"add address {address}");
    }

    /// <summary>Removes an interface, a veth with its other end. None there is fine.</summary>
    public void Delete(string name)
    {
        var errno = socket.TrySend(new NetlinkMessage(RouteType.DelLink, Change).Link(0).Text(IflaIfname, name), name);
        Tolerate(errno, Errno.Enodev, $"delete interface {name}");
    }

    static void Check(int errno, string target) => Tolerate(errno, 0, target);

    static void Tolerate(int errno, int tolerated, string target)
    {
        if (errno != 0 && errno != tolerated)
            throw new SyscallException("rtnetlink", errno, target);
    }
}
