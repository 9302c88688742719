using System.Net;
using System.Net.Quic;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Orchestrator.Ingress.Listeners;

/// <summary>
/// Takes requests over HTTP/3 beside those over TLS, on the UDP port of the same number. Clients hear of it in answers that they get over TCP; where it can't be had they are told nothing, and the
/// ingress starts all the same. Sources: RFC 9114, section 3.1; RFC 7838.
/// </summary>
static partial class Http3
{
    // For what the server ends without saying why (RFC 9114, section 8.1).
    const long NoError = 0x100, Cancelled = 0x10c;

    /// <summary>Gives the server what carries HTTP/3.</summary>
    /// <returns>False where it can't be had; the log says why.</returns>
    public static bool TryUse(IWebHostBuilder server, IngressOptions options, IPEndPoint endpoint, ILogger log)
    {
        if (Obstacle(options, endpoint) is { } obstacle)
        {
            LogOff(log, obstacle);
            return false;
        }

        server.UseKestrelHttpsConfiguration();
        if (options.Quic is { } quic) server.ConfigureServices(services => services.AddSingleton(quic));
#pragma warning disable CA2252 // The framework still calls these options a preview; without them a stream holds four times as much.
        else server.UseQuic(quic => (quic.DefaultStreamErrorCode, quic.DefaultCloseErrorCode, quic.MaxWriteBufferSize, quic.MaxReadBufferSize) = (Cancelled, NoError, ProxyHost.MaxAnswerBytes, ProxyHost.MaxReadAheadBytes));
#pragma warning restore CA2252
        LogOn(log, endpoint);
        return true;
    }

    /// <summary>The system's library also listens on IPv6 for an IPv4 endpoint, so such clients are rejected here.</summary>
    public static void Enable(ListenOptions listen, IPEndPoint endpoint)
    {
        listen.Protocols = HttpProtocols.Http1AndHttp2AndHttp3;
        if (endpoint.AddressFamily != AddressFamily.InterNetwork) return;
        ((IMultiplexedConnectionBuilder)listen).Use(next => connection =>
        {
            if (connection.RemoteEndPoint is not IPEndPoint { Address: { AddressFamily: AddressFamily.InterNetworkV6, IsIPv4MappedToIPv6: false } }) return next(connection);
            connection.Abort();
            return Task.CompletedTask;
        });
    }

    static string? Obstacle(IngressOptions options, IPEndPoint endpoint)
    {
        if (options.Quic is null && !QuicListener.IsSupported) return "libmsquic 2 can't be loaded";
        if (options.ProxyProtocolFrom.Count > 0) return "QUIC does not support the PROXY protocol";
        if (endpoint.Port == 0) return "the port is not fixed";
        // The system's library takes the port of all addresses, whichever it is asked for.
        var taken = options.Quic is null ? new IPEndPoint(IPAddress.IPv6Any, endpoint.Port) : endpoint;
        try
        {
            using Socket socket = new(taken.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            if (taken.AddressFamily == AddressFamily.InterNetworkV6) socket.DualMode = true;
            socket.Bind(taken);
            return null;
        }
        catch (SocketException refused)
        {
            return $"cannot bind UDP port {taken}: {refused.Message}";
        }
    }

    [LoggerMessage(3030, LogLevel.Information, "HTTP/3 listening on UDP {Endpoint}")]
    private static partial void LogOn(ILogger log, IPEndPoint endpoint);

    [LoggerMessage(3031, LogLevel.Information, "HTTP/3 is disabled: {Obstacle}; serving HTTP/1.1 and HTTP/2")]
    private static partial void LogOff(ILogger log, string obstacle);
}
