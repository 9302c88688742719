using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Networking.Firewall;

/// <summary>An interface that receives what we write. It ends with its descriptor. Source: linux/if_tun.h.</summary>
sealed class TapDevice : IDisposable
{
    const string Path = "/dev/net/tun";
    const nuint TunSetIff = 0x400454ca;
    const ushort TapWithoutInfoExclusive = 0x9002;

    static readonly byte[] Mac = [0x02, 0x54, 0, 0, 0, 1];

    readonly SafeFileHandle _file;

    /// <param name="name">The kernel replaces a %d in it.</param>
    /// <exception cref="IOException">It can't be created.</exception>
    public TapDevice(NetworkNamespace home, string name)
    {
        _file = home.Run(() =>
            new SafeFileHandle(
                SyscallException.Check(Libc.Open(Path, Libc.ORdwr | Libc.OCloexec, 0), "open", Path),
                ownsHandle: true
            )
        );
        try
        {
            var request = new ushort[20]; // struct ifreq
            var nameField = MemoryMarshal.AsBytes(request.AsSpan(0, 8));
            Encoding.ASCII.GetBytes(name, nameField);
            request[8] = TapWithoutInfoExclusive;
            SyscallException.Check(Libc.Ioctl(_file, TunSetIff, request), "ioctl TUNSETIFF", name);
            name = Encoding.ASCII.GetString(nameField).Split('\0')[0];
            Index = home.WithLinks(links =>
            {
                var index = links.Index(name);
                Ipv6.Disable(name);
                links.SetMac(index, Mac); // or udev would change it meanwhile
                links.SetUp(index);
                return index;
            });
        }
        catch
        {
            _file.Dispose();
            throw;
        }
    }

    public int Index { get; }

    public void Receive(byte[] packet)
    {
        byte[] type = packet[0] >> 4 == 6 ? [0x86, 0xdd] : [0x08, 0x00];
        byte[] frame = [.. Mac, .. Mac[..^1], 2, .. type, .. packet];
        SyscallException.Check((int)Libc.Write(_file, frame, (nuint)frame.Length), "write", Path);
    }

    public void Dispose() => _file.Dispose();
}
