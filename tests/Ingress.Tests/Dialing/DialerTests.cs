using System.Net;
using System.Net.Sockets;
using Orchestrator.Contracts.Dialing;

namespace Orchestrator.Ingress.Tests.Dialing;

public sealed class DialerTests : IDisposable
{
    readonly TcpListener _server = new(IPAddress.Loopback, 0);
    readonly CancellationTokenSource _deadline = new(TimeSpan.FromSeconds(60));
    readonly List<Socket> _opened = [];

    public DialerTests() => _server.Start();

    DialTarget Target => new("a.example", ((IPEndPoint)_server.LocalEndpoint).Port);

    public void Dispose()
    {
        _server.Dispose();
        _deadline.Dispose();
        _opened.ForEach(each => each.Dispose());
    }

    [Fact]
    public async Task A_silent_address_is_overtaken_by_the_other_family_and_its_socket_is_closed()
    {
        // A listener with a full queue drops SYNs.
        using TcpListener silent = new(IPAddress.IPv6Loopback, Target.Port);
        silent.Start(0);
        using TcpClient filler = new("::1", Target.Port);

        var (_, peer) = await Resolving("::1", "127.0.0.1").ConnectAsync(Target, _deadline.Token);

        Assert.Equal(_server.LocalEndpoint, peer);
        Assert.Equal([true, false], _opened.Select(each => each.SafeHandle.IsClosed));
    }

    [Fact]
    public async Task Families_take_turns_and_the_error_is_that_of_an_attempt()
    {
        var dialer = Resolving("127.0.0.2", "127.0.0.3", "::1");

        var failure = await Assert.ThrowsAsync<SocketException>(() => dialer.ConnectAsync(Target, _deadline.Token));

        Assert.Equal(SocketError.ConnectionRefused, failure.SocketErrorCode);
        Assert.Equal([false, true, false], _opened.Select(each => each.AddressFamily == AddressFamily.InterNetworkV6));
    }

    [Fact]
    public async Task A_refused_address_is_never_tried_in_either_notation()
    {
        var dialer = Resolving("127.0.0.1", "::ffff:127.0.0.1") with
        {
            Guard = (_, address) => address.Equals(IPAddress.Loopback) ? "protected" : null,
        };

        var failure = await Assert.ThrowsAsync<SocketException>(() => dialer.ConnectAsync(Target, _deadline.Token));

        Assert.Equal("protected", failure.Message);
        Assert.Empty(_opened);
    }

    Dialer Resolving(params string[] addresses) =>
        new()
        {
            Resolve = (_, _) => Task.FromResult(Array.ConvertAll(addresses, IPAddress.Parse)),
            OpenSocket = family =>
            {
                _opened.Add(Dialer.Direct.OpenSocket(family));
                return _opened[^1];
            },
        };
}
