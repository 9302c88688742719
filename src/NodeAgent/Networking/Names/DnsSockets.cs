using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;

namespace Orchestrator.NodeAgent.Networking.Names;

/// <summary>
/// The sockets behind port 53 of the pods' name server. They leave that port unbound: a DNS server of the host binds the
/// wildcard address, or every address that it finds, and would fail to start.
/// </summary>
sealed partial class DnsSockets : IDisposable
{
    /// <summary>The first free one of so many is bound. They are fixed, so that a successor inherits the sockets.</summary>
    const int FirstPort = 6453,
        Ports = 10;

    const int UdpHeaderBytes = 8;

    SafeFileHandle? _steering;

    /// <summary>A UDP socket would respond from the port that it is bound to.</summary>
    Socket? _raw;

    DnsSockets(IPEndPoint bound, Func<IPEndPoint, SocketType, Socket> listen)
    {
        Udp = listen(bound, SocketType.Dgram);
        try
        {
            Tcp = listen(bound, SocketType.Stream);
        }
        catch
        {
            Udp.Dispose();
            throw;
        }
    }

    public Socket Udp { get; }

    public Socket Tcp { get; }

    /// <param name="home">Where <paramref name="listen"/> binds; null to bind port 53 itself.</param>
    /// <exception cref="SocketException">The address or the port is not available.</exception>
    public static DnsSockets Open(
        IPEndPoint served,
        Func<IPEndPoint, SocketType, Socket> listen,
        NetworkNamespace? home,
        ILogger log
    )
    {
        if (home is null)
            return new(served, listen);
        var sockets = AtFreePort(served.Address, listen);
        try
        {
            home.Run(() => sockets.Steer(served));
            return sockets;
        }
        catch (Exception refused) when (refused is IOException or SocketException)
        {
            sockets.Dispose();
            sockets = new(served, listen);
            LogNotSteered(log, served, refused.Message);
            return sockets;
        }
    }

    public Task RespondAsync(ArraySegment<byte> message, IPEndPoint client)
    {
        if (_raw is null)
            return Udp.SendToAsync(message, client);
        var datagram = new byte[UdpHeaderBytes + message.Count]; // RFC 768; a checksum of 0 means none
        BinaryPrimitives.WriteUInt16BigEndian(datagram, NameServer.Port);
        BinaryPrimitives.WriteUInt16BigEndian(datagram.AsSpan(2), (ushort)client.Port);
        BinaryPrimitives.WriteUInt16BigEndian(datagram.AsSpan(4), (ushort)datagram.Length);
        message.CopyTo(datagram, UdpHeaderBytes);
        return _raw.SendToAsync(new ArraySegment<byte>(datagram), client);
    }

    /// <summary>Leaves new queries to a successor, also one of an older release that binds port 53.</summary>
    public void StopSteering() => _steering?.Dispose();

    public void Dispose()
    {
        _steering?.Dispose();
        _raw?.Dispose();
        Udp.Dispose();
        Tcp.Dispose();
    }

    static DnsSockets AtFreePort(IPAddress address, Func<IPEndPoint, SocketType, Socket> listen, int port = FirstPort)
    {
        try
        {
            return new(new(address, port), listen);
        }
        catch (SocketException taken)
            when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse && port + 1 < FirstPort + Ports)
        {
            return AtFreePort(address, listen, port + 1);
        }
    }

    void Steer(IPEndPoint served)
    {
        const int SolSocket = 1,
            SoReuseaddr = 2;
        // Accepted connections have port 53, and without this would keep others from binding it.
        Tcp.SetRawSocketOption(SolSocket, SoReuseaddr, BitConverter.GetBytes(1));
        // It also gets a copy of each query, which nothing reads.
        _raw = new(AddressFamily.InterNetwork, SocketType.Raw, ProtocolType.Udp) { ReceiveBufferSize = 1 };
        _raw.Bind(new IPEndPoint(served.Address, 0));
        _steering = SocketSteering.Attach(served, Udp, Tcp);
    }

    [LoggerMessage(
        174,
        LogLevel.Information,
        "DNS binds {Address}, which other DNS servers must exclude, because BPF socket lookup is unavailable: {Problem}"
    )]
    private static partial void LogNotSteered(ILogger log, IPEndPoint address, string problem);
}
