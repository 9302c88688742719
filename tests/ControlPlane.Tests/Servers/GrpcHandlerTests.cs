using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using Orchestrator.Contracts;

namespace Orchestrator.ControlPlane.Tests.Servers;

public sealed class GrpcHandlerTests : IDisposable
{
    // With its queue full it answers nobody, like a machine without power. Closed, it refuses.
    readonly Socket _server = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    readonly Socket _queued = new(SocketType.Stream, ProtocolType.Tcp);
    readonly string _address;

    public GrpcHandlerTests()
    {
        _server.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _server.Listen(0);
        _queued.Connect(_server.LocalEndPoint!);
        _address = $"http://{_server.LocalEndPoint}";
    }

    /// <summary>The library's own connecting hangs for good about once in a hundred thousand calls that time out, on a busy machine: too seldom to be waited for here.</summary>
    [Fact]
    public async Task A_channel_has_no_state_to_get_stuck_in_and_tries_anew_after_a_timeout()
    {
        using var channel = Channel(TimeSpan.FromMilliseconds(200));

        Assert.Equal("Connection timed out", (await CallAsync(channel)).Reason());
        Assert.Throws<InvalidOperationException>(() => channel.State);

        _server.Dispose();
        while ((await CallAsync(channel)).Reason() is var reason and not "Connection refused") Assert.Equal("Connection timed out", reason);
    }

    [Fact]
    public async Task Calls_that_wait_for_one_connection_do_not_wait_for_a_timeout_each()
    {
        using var channel = Channel(TimeSpan.FromSeconds(1));

        var failures = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => CallAsync(channel)));

        Assert.All(failures, failure =>
        {
            Assert.Equal(StatusCode.Unavailable, failure.StatusCode);
            Assert.Equal(HttpRequestError.ConnectionError, Assert.IsType<HttpRequestException>(failure.Status.DebugException).HttpRequestError);
        });
    }

    public void Dispose()
    {
        _queued.Dispose();
        _server.Dispose();
    }

    static Task<RpcException> CallAsync(GrpcChannel channel) =>
        Assert.ThrowsAsync<RpcException>(async () => await new Peer.PeerClient(channel).ReadIndexAsync(new ReadIndexRequest(), deadline: DateTime.UtcNow.AddSeconds(60)));

    GrpcChannel Channel(TimeSpan connectTimeout) => GrpcChannel.ForAddress(_address, new GrpcChannelOptions { HttpHandler = GrpcHandler.Create(connectTimeout), DisposeHttpClient = true });
}
