using System.Net.Sockets;

namespace Orchestrator.Ingress.Listeners;

/// <summary>
/// Has the kernel find out that the machine at the other end of a connection is gone. Requests and answers may be silent for as long as they like, so that silence says nothing of that. Source: tcp(7).
/// </summary>
static class TcpKeepAlive
{
    /// <summary>Seconds of silence before the other end is asked, those between two times, and how often it may leave that unanswered.</summary>
    const int BeforeAsking = 60, BetweenAsks = 10, Asks = 4;

    /// <summary>Milliseconds that what a pod is sent may wait until its machine takes it; one whose pod reads nothing takes no more at some point.</summary>
    const int MostUntaken = 100_000;

    const int Tcp = 6, UserTimeout = 18;

    /// <summary>A listener for clients; connections that it takes are made like it.</summary>
    public static Socket Listener(Socket socket)
    {
        Ask(socket);
        return socket;
    }

    /// <summary>For connections to pods.</summary>
    public static void AskPod(Socket socket)
    {
        Ask(socket);
        socket.SetRawSocketOption(Tcp, UserTimeout, BitConverter.GetBytes(MostUntaken));
    }

    /// <summary>For a connection to a pod that may be gone.</summary>
    public static void ProbeOften(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 1);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 1);
    }

    static void Ask(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, BeforeAsking);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, BetweenAsks);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, Asks);
    }
}
