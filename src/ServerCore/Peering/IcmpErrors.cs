using System.Net;
using System.Net.Sockets;
using Orchestrator.Contracts.Native;

namespace Orchestrator.ServerCore.Peering;

/// <summary>Tells who sent the ICMP error that a socket got. Source: ip(7), IP_RECVERR, on 64-bit Linux.</summary>
static class IcmpErrors
{
    const int ErrorQueueWithoutWaiting = 0x2040,
        ControlBytes = 256;

    /// <summary>After struct cmsghdr and struct sock_extended_err.</summary>
    const int SenderOffset = 32;

    public static void Enable(Socket socket)
    {
        var (level, option) = socket.AddressFamily == AddressFamily.InterNetwork ? (0, 11) : (41, 25);
        socket.SetRawSocketOption(level, option, BitConverter.GetBytes(1));
    }

    /// <summary>Null if it got none.</summary>
    public static unsafe IPAddress? SenderOf(Socket socket)
    {
        var control = stackalloc byte[ControlBytes];
        Libc.MessageHeader message = new() { Control = control, ControlLength = ControlBytes };
        if (socket.SafeHandle.IsClosed || Libc.Recvmsg(socket.SafeHandle, ref message, ErrorQueueWithoutWaiting) < 0)
            return null;
        ReadOnlySpan<byte> sender = new(control + SenderOffset, ControlBytes - SenderOffset);
        return new(socket.AddressFamily == AddressFamily.InterNetwork ? sender[4..8] : sender[8..24]);
    }
}
