using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Orchestrator.Model.Nodes;

namespace Orchestrator.Store.Raft;

/// <summary>
/// The connections between members. The library's own have one timeout for all: long enough for a snapshot, it lets one hung member hold up
/// every election, whose votes are all waited for. These know what is being asked, and break off each kind of request in its own time.
/// </summary>
sealed class RaftTransport(IElections elections, MessageTimeouts timeouts, ClusterTiming timing, RaftTls? tls, IPAddress? bindAddress) : IConnectionFactory, IConnectionListenerFactory
{
    readonly ConcurrentDictionary<EndPoint, MemberPatience> _patience = new();
    readonly ConcurrentDictionary<IPAddress, TimeSpan> _roundTrips = new();
    readonly Dialing _dialing = new(tls, timing.PeerConnect * 2);

    /// <summary>To the farthest of these members, as of their latest connections.</summary>
    public TimeSpan RoundTrip(IEnumerable<EndPoint> members) =>
        members.OfType<IPEndPoint>().Select(member => _roundTrips.GetValueOrDefault(member.Address.MapToIPv6())).DefaultIfEmpty().Max();

    public async ValueTask<ConnectionContext> ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var (socket, stream) = await _dialing.ConnectAsync(endpoint, waits: !elections.CanSkip(endpoint), cancellationToken);
        return new RaftConnection(socket, new AskingStream(stream, timeouts, _patience.GetOrAdd(endpoint, _ => new MemberPatience(timeouts)), elections.Campaign, Measure(socket)));
    }

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            socket.Bind(bindAddress is not null && endpoint is IPEndPoint own ? new IPEndPoint(bindAddress, own.Port) : endpoint);
            socket.Listen();
            return ValueTask.FromResult<IConnectionListener>(new Listener(socket, timing.PeerHandshake, tls, Accepted));
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    RaftConnection Accepted(Socket socket, Stream stream) => new(socket, new AskedStream(stream, timeouts, elections, Measure(socket)));

    Func<TimeSpan> Measure(Socket socket)
    {
        var roundTrip = RoundTripTime.Of(socket);
        if (socket.RemoteEndPoint is IPEndPoint member) _roundTrips[member.Address.MapToIPv6()] = roundTrip();
        return roundTrip;
    }

    sealed class Listener : IConnectionListener
    {
        /// <summary>Each member has one connection; others wait in the kernel.</summary>
        const int Greeted = 16;

        readonly Socket _socket;
        readonly TimeSpan _handshakeTimeout;
        readonly RaftTls? _tls;
        readonly Func<Socket, Stream, RaftConnection> _accepted;
        readonly Channel<ConnectionContext> _connections = Channel.CreateBounded<ConnectionContext>(Greeted);
        readonly CancellationTokenSource _unbound = new();
        readonly Task _accepting;

        public Listener(Socket socket, TimeSpan handshakeTimeout, RaftTls? tls, Func<Socket, Stream, RaftConnection> accepted)
        {
            (_socket, _handshakeTimeout, _tls, _accepted) = (socket, handshakeTimeout, tls, accepted);
            _accepting = AcceptAllAsync();
        }

        public EndPoint EndPoint => _socket.LocalEndPoint!; // it is bound

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            try
            {
                return await _connections.Reader.ReadAsync(cancellationToken);
            }
            catch (ChannelClosedException)
            {
                return null;
            }
        }

        public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            await _unbound.CancelAsync();
            _socket.Dispose();
            await _accepting;
        }

        public async ValueTask DisposeAsync()
        {
            await UnbindAsync();
            while (_connections.Reader.TryRead(out var left)) await left.DisposeAsync();
            _unbound.Dispose();
        }

        async Task AcceptAllAsync()
        {
            while (!_unbound.IsCancellationRequested)
            {
                try
                {
                    _ = GreetAsync(await _socket.AcceptAsync(_unbound.Token)); // ends by itself, within its time
                }
                catch (Exception cause) when (cause is OperationCanceledException or ObjectDisposedException)
                {
                    break;
                }
                catch (SocketException)
                {
                    // Who was there has gone already, or there are no descriptors left: the next one may find some.
                    await Task.Yield();
                }
            }

            _connections.Writer.TryComplete();
        }

        /// <summary>Stands alone, so that a slow handshake keeps nobody else waiting.</summary>
        async Task GreetAsync(Socket socket)
        {
            try
            {
                socket.NoDelay = true;
                Stream stream = new NetworkStream(socket, ownsSocket: true);
                if (_tls is not null)
                {
                    using var time = CancellationTokenSource.CreateLinkedTokenSource(_unbound.Token);
                    time.CancelAfter(_handshakeTimeout);
                    stream = await _tls.Accept(stream, time.Token);
                }

                await _connections.Writer.WriteAsync(_accepted(socket, stream), _unbound.Token);
            }
            catch (Exception cause) when (cause is IOException or SocketException or System.Security.Authentication.AuthenticationException
                or OperationCanceledException or ObjectDisposedException or ChannelClosedException)
            {
                socket.Dispose(); // a stranger, or the end
            }
        }
    }
}
