using System.Net;
using System.Net.Sockets;
using Orchestrator.Contracts;

namespace Orchestrator.Ingress.Tests;

public sealed class ConnectionResetTests
{
    [Fact]
    public async Task A_reset_just_after_the_accept_is_a_connection_error()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener.LocalEndpoint);
        await using var stream = new NetworkStream(socket);
        (await listener.AcceptSocketAsync()).Close(timeout: 0);
        Assert.True(socket.Poll(TimeSpan.FromMinutes(1), SelectMode.SelectRead));
        using var client = new HttpClient(
            new ConnectionResetHandler(
                new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, _) => new(stream) }
            )
        );

        var failure = await Assert.ThrowsAsync<HttpRequestException>(() =>
            client.GetAsync($"http://{listener.LocalEndpoint}")
        );

        Assert.Equal(HttpRequestError.ConnectionError, failure.HttpRequestError);
    }
}
