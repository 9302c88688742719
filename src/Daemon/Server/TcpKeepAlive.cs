using System.Net.Sockets;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Orchestrator.Model.Nodes;

namespace Orchestrator.Daemon.Server;

/// <summary>HTTP/1.1 has no pings: without probes, an idle watch or exec of a client that lost power would never end.</summary>
static class TcpKeepAlive
{
    const int Probes = 3;

    static readonly int IntervalSeconds = (int)ClusterTiming.TcpKeepAlive.TotalSeconds,
        IdleSeconds = IntervalSeconds * Probes;

    public static void UseTcpKeepAlive(this ListenOptions listen) =>
        listen.Use(next =>
            connection =>
            {
                if (connection.Features.Get<IConnectionSocketFeature>()?.Socket is { } socket)
                    Enable(socket);
                return next(connection);
            }
        );

    static void Enable(Socket socket)
    {
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, IdleSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, IntervalSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, Probes);
        }
        catch (ObjectDisposedException)
        {
            // The client has closed the connection already, as a port check does.
        }
    }
}
