using System.Net.Sockets;

namespace Orchestrator.Store;

/// <summary>The distance to another machine: the kernel's least round-trip time, which a busy process does not raise.</summary>
public static class RoundTripTime
{
    // tcpi_min_rtt of struct tcp_info, in microseconds.
    const int Tcp = 6,
        TcpInfo = 11,
        MinRttOffset = 148;

    /// <summary>Below this, the configured timeouts have room for it.</summary>
    static readonly TimeSpan Negligible = TimeSpan.FromMilliseconds(10);

    static readonly TimeSpan Max = TimeSpan.FromMilliseconds(500);

    /// <summary>A near member is measured once. If it gets distant, its connection times out and is replaced.</summary>
    internal static Func<TimeSpan> Of(Socket socket) =>
        Measure(socket) == TimeSpan.Zero ? static () => TimeSpan.Zero : () => Measure(socket);

    /// <returns>Zero on a local network.</returns>
    public static TimeSpan Measure(Socket socket)
    {
        Span<byte> info = stackalloc byte[MinRttOffset + sizeof(int)];
        try
        {
            socket.GetRawSocketOption(Tcp, TcpInfo, info);
        }
        catch (ObjectDisposedException)
        {
            return TimeSpan.Zero; // the next read or write reports it
        }

        var least = TimeSpan.FromMicroseconds(BitConverter.ToInt32(info[MinRttOffset..])); // -1 without a sample
        return least < Negligible ? TimeSpan.Zero
            : least < Max ? least
            : Max;
    }
}
