using System.Net;
using System.Net.Sockets;
using Microsoft.Win32.SafeHandles;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Networking.Names;

/// <summary>
/// Delivers what arrives for one IPv4 address and port to sockets that are bound elsewhere. Unlike NAT it changes no
/// packet, so Services and firewalls see the original port, and it ends with the process, so a rollback finds nothing
/// left. Source: the kernel's Documentation/bpf/prog_sk_lookup.rst.
/// </summary>
static class SocketSteering
{
    // Offsets in struct bpf_sk_lookup.
    const short ProtocolOffset = 12,
        AddressOffset = 40,
        PortOffset = 60;

    const int MapLookup = 1,
        SocketRelease = 86,
        SocketAssign = 124,
        SkPass = 1,
        BpfPseudoMapFd = 1;

    const byte Copy = 0xbf,
        Set = 0xb7,
        Add = 0x07,
        Load = 0x61,
        Store = 0x63,
        LoadWide = 0x18,
        SkipIfEqual = 0x15,
        SkipUnlessEqual32 = 0x56,
        Call = 0x85,
        Exit = 0x95;

    /// <summary>In the calling thread's network namespace, until the result is closed.</summary>
    /// <exception cref="IOException">The kernel refuses.</exception>
    public static SafeFileHandle Attach(IPEndPoint served, Socket udp, Socket tcp)
    {
        using var sockets = Bpf.CreateSocketMap((int)ProtocolType.Udp + 1);
        Bpf.Put(sockets, (int)ProtocolType.Udp, udp.SafeHandle);
        Bpf.Put(sockets, (int)ProtocolType.Tcp, tcp.SafeHandle);
        using var network = NetworkNamespace.Open("/proc/thread-self/ns/net");
        return Bpf.AttachSocketLookup(Program(served, Bpf.Descriptor(sockets)), network);
    }

    // Arguments are in r1 to r3 and results in r0; r6 and r7 survive calls; r10 is the frame pointer.
    static ulong[] Program(IPEndPoint served, int sockets)
    {
        ulong[] assign =
        [
            Op(Copy, 7, 0),
            Op(Copy, 1, 6),
            Op(Copy, 2, 7),
            Op(Set, 3),
            Op(Call, value: SocketAssign),
            Op(Copy, 1, 7),
            Op(Call, value: SocketRelease),
        ];
        ulong[] byProtocol =
        [
            Op(Load, 2, 6, ProtocolOffset),
            Op(Store, 10, 2, -4),
            Op(Copy, 2, 10),
            Op(Add, 2, value: -4),
            Op(LoadWide, 1, BpfPseudoMapFd, value: sockets),
            0,
            Op(Call, value: MapLookup),
            Op(SkipIfEqual, 0, offset: assign.Length),
            .. assign,
        ];
        var address = BitConverter.ToInt32(served.Address.GetAddressBytes());
        return
        [
            Op(Copy, 6, 1),
            .. If(PortOffset, served.Port, If(AddressOffset, address, byProtocol)),
            Op(Set, 0, value: SkPass),
            Op(Exit),
        ];
    }

    static ulong[] If(short field, int equals, ulong[] then) =>
        [Op(Load, 2, 6, field), Op(SkipUnlessEqual32, 2, offset: then.Length, value: equals), .. then];

    static ulong Op(byte code, uint to = 0, uint from = 0, int offset = 0, int value = 0) =>
        code | (to << 8) | (from << 12) | ((ulong)(ushort)offset << 16) | ((ulong)(uint)value << 32);
}
