using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Orchestrator.Ingress.Forwarding;
using Orchestrator.Ingress.Forwarding.FastPath;
using Orchestrator.Ingress.Listeners;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Tests;

/// <summary>Which connections to a pod are kept, and for how long.</summary>
public sealed class PodPoolTests : IDisposable
{
    static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(100);

    readonly TcpListener _pod = new(IPAddress.Loopback, 0);
    readonly FakeTimeProvider _time = new();
    readonly PodSockets _sockets = new(new RouteConfigProvider(), new IngressOptions("test", new(0, 0), []), TimeProvider.System);
    readonly PodPool _pool;

    public PodPoolTests()
    {
        _pod.Start();
        _pool = new PodPool((IPEndPoint)_pod.LocalEndpoint, _sockets, _time);
    }

    public void Dispose()
    {
        _pool.Clear();
        _sockets.Dispose();
        _pod.Dispose();
    }

    [Fact]
    public async Task A_returned_connection_is_the_next_to_be_used()
    {
        Assert.Null(_pool.TakeWaiting());
        var connection = await _pool.ConnectAsync(CancellationToken.None);
        _pool.Return(connection);
        Assert.Same(connection, _pool.TakeWaiting());
        Assert.Null(_pool.TakeWaiting());
    }

    [Fact]
    public async Task One_that_has_waited_for_a_minute_is_closed()
    {
        _pool.Return(await _pool.ConnectAsync(CancellationToken.None));
        _time.Advance(TimeSpan.FromSeconds(59));
        _pool.Sweep(IdleTimeout);
        var connection = _pool.TakeWaiting();
        Assert.NotNull(connection);
        _pool.Return(connection);
        _time.Advance(TimeSpan.FromSeconds(60));
        _pool.Sweep(IdleTimeout);
        Assert.Null(_pool.TakeWaiting());
    }

    [Fact]
    public async Task One_in_use_on_which_nothing_moves_is_given_up_and_its_user_hears_it()
    {
        var connection = await _pool.ConnectAsync(CancellationToken.None);
        var answer = connection.AheadAsync().AsTask();
        _time.Advance(IdleTimeout - TimeSpan.FromSeconds(1));
        _pool.Sweep(IdleTimeout);
        Assert.False(answer.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(1));
        _pool.Sweep(IdleTimeout);
        await Assert.ThrowsAnyAsync<SocketException>(() => answer);
        Assert.True(connection.IsTimedOut);
    }

    [Fact]
    public async Task A_pod_may_think_for_an_hour()
    {
        using PodConnections pods = new(_sockets, _time);
        var connection = await pods.Of($"http://{_pod.LocalEndpoint}/")!.ConnectAsync(CancellationToken.None); // it is an address
        _ = connection.AheadAsync().AsTask();
        _time.Advance(TimeSpan.FromHours(1));
        Assert.False(connection.IsTimedOut);
    }

    [Fact]
    public async Task Who_is_silent_is_asked_now_and_then_whether_it_is_still_there()
    {
        using var listener = TcpKeepAlive.Listener(SocketTransportOptions.CreateDefaultBoundListenSocket(new IPEndPoint(IPAddress.Loopback, 0)));
        listener.Listen();
        using Socket client = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        TcpKeepAlive.AskPod(client);
        await client.ConnectAsync(listener.LocalEndPoint!); // it is bound
        using var taken = await listener.AcceptAsync();
        foreach (var socket in (Socket[])[client, taken])
        {
            Assert.Equal(1, socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
            Assert.Equal(60, socket.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime));
        }
    }

    [Fact]
    public async Task A_pod_that_is_not_there_is_an_error_of_the_connection()
    {
        var address = _pod.LocalEndpoint;
        _pod.Stop();
        var error = await Assert.ThrowsAsync<HttpRequestException>(async () => await _pool.ConnectAsync(CancellationToken.None));
        Assert.Equal(HttpRequestError.ConnectionError, error.HttpRequestError);
        Assert.Contains($"connect to {address}", error.Message, StringComparison.Ordinal);
    }
}
