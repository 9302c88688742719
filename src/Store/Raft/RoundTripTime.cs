using System.Net.Sockets;

namespace Orchestrator.Store.Raft;

/// <summary>The distance to a member: the kernel's least round-trip time, which a busy process does not raise.</summary>
static class RoundTripTime
{
    // tcpi_min_rtt of struct tcp_info, in microseconds.
    const int Tcp = 6,
        TcpInfo = 11,
        MinRttOffset = 148;

    /// <summary>Below this, the configured timeouts have room for it.</summary>
    static readonly TimeSpan Negligible = TimeSpan.FromMilliseconds(10);

    static readonly TimeSpan Max = TimeSpan.FromMilliseconds(500);

    /// <summary>A near member is measured once. If it gets distant, its connection times out and is replaced.</summary>
    public static Func<TimeSpan> Of(Socket socket) =>
        Measure(socket) == TimeSpan.Zero ? static () => TimeSpan.Zero : () => Measure(socket);

    static TimeSpan Measure(Socket socket)
    {
        Span<byte> info = stackalloc byte[MinRttOffset + sizeof(int)];
        socket.GetRawSocketOption(Tcp, TcpInfo, info);
        var least = TimeSpan.FromMicroseconds(BitConverter.ToInt32(info[MinRttOffset..])); // -1 without a sample
        return least < Negligible ? TimeSpan.Zero
            : least < Max ? least
            : Max;
    }
}
