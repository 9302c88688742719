using System.Buffers;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Listeners;

/// <summary>
/// HTTP/2 with prior knowledge on the port of HTTP/1.1, for gRPC without TLS (RFC 9113, section 3.3). Kestrel speaks
/// one protocol on a cleartext endpoint, so connections with the preface go to a second one that has no socket.
/// </summary>
sealed class CleartextHttp2(RouteConfigProvider routes) : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    /// <summary>An HTTP/2 client sends its preface at once. One that is silent for longer speaks HTTP/1.1.</summary>
    static readonly TimeSpan PrefaceTimeout = TimeSpan.FromSeconds(5);

    ConnectionDelegate? _http2;

    /// <summary>The HTTP/1.1 endpoint's last connection middleware.</summary>
    public ConnectionDelegate Use(ConnectionDelegate http1) =>
        connection => routes.HasHttp2Backends ? ChooseAsync(connection, http1) : http1(connection);

    /// <summary>Call it before the other endpoints are added: Kestrel starts them in order.</summary>
    public void AddEndpoint(KestrelServerOptions kestrel) => kestrel.Listen(new NoSocket(), listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            listen.Use(next => _http2 = next);
        });

    public bool CanBind(EndPoint endpoint) => endpoint is NoSocket;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new(new NoSocket());

    static async Task<bool> HasPrefaceAsync(ConnectionContext connection)
    {
        const int Length = 4; // "PRI " is no method of HTTP/1.1
        using CancellationTokenSource timeout = new(PrefaceTimeout);
        try
        {
            var read = await connection.Transport.Input.ReadAtLeastAsync(Length, timeout.Token);
            var has = new SequenceReader<byte>(read.Buffer).IsNext("PRI "u8);
            connection.Transport.Input.AdvanceTo(read.Buffer.Start);
            return has;
        }
        catch (Exception failed) when (failed is OperationCanceledException or IOException)
        {
            return false; // Kestrel meets a reset again, and handles it
        }
    }

    async Task ChooseAsync(ConnectionContext connection, ConnectionDelegate http1)
    {
        if (_http2 is not { } http2 || !await HasPrefaceAsync(connection))
        {
            await http1(connection);
            return;
        }

        await InlineCompletions.LeaveAsync(connection);
        await http2(connection);
    }

    sealed class NoSocket : EndPoint, IConnectionListener
    {
        public EndPoint EndPoint => this;

        public ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) => default;

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => default;

        public ValueTask DisposeAsync() => default;

        public override string ToString() => "h2c";
    }
}
