using System.Net;
using System.Net.Sockets;
using System.Text;
using Orchestrator.Ingress.Routing;
using Orchestrator.Testing;

namespace Orchestrator.Ingress.Tests;

/// <summary>Nobody takes the connections of all others.</summary>
public sealed class ClientConnectionsTests
{
    const int Most = 3;

    [Fact]
    public async Task A_client_with_too_many_connections_gets_another_once_it_gives_one_up_and_others_are_served_meanwhile()
    {
        await using var pod = await Pod.Named("web");
        await using var ingress = await StartAsync(pod);
        var held = await HoldAsync(ingress, Most);
        using (Client refused = new(ingress, "127.0.0.1")) Assert.False(await refused.IsServedAsync());
        using (Client other = new(ingress, "127.0.0.2")) Assert.True(await other.IsServedAsync());
        Assert.True(await held[0].IsServedAsync()); // those that it has go on

        held[0].Dispose();
        await Eventually.HoldsAsync(async () =>
        {
            using Client next = new(ingress, "127.0.0.1");
            return await next.IsServedAsync();
        }, "the client is let in again");
        held.ForEach(each => each.Dispose());
    }

    [Fact]
    public async Task A_proxy_that_names_its_clients_may_have_as_many_as_it_needs()
    {
        await using var pod = await Pod.Named("web");
        await using var ingress = await StartAsync(pod, IPNetwork.Parse("127.0.0.1/32"));
        var held = await HoldAsync(ingress, Most + 2);
        held.ForEach(each => each.Dispose());
    }

    [Theory]
    [InlineData("192.0.2.1", "::ffff:192.0.2.1", true)]
    [InlineData("192.0.2.1", "192.0.2.2", false)]
    [InlineData("2001:db8:0:1::1", "2001:db8:0:1:ffff::2", true)]
    [InlineData("2001:db8:0:1::1", "2001:db8:0:2::1", false)]
    public void A_client_is_an_address_or_a_whole_network_of_IPv6(string one, string other, bool same) =>
        Assert.Equal(same, Peers.NetworkOf(IPAddress.Parse(one)) == Peers.NetworkOf(IPAddress.Parse(other)));

    static Task<RunningIngress> StartAsync(Pod pod, params IPNetwork[] proxies) =>
        RunningIngress.StartAsync(Given.Table([Given.Prefix("", "/")], Given.Backend("web", pod.Address)), options => options with { MostOfOneClient = Most, ProxyHeadersFrom = proxies });

    static async Task<List<Client>> HoldAsync(RunningIngress ingress, int number)
    {
        List<Client> held = [];
        for (var i = 0; i < number; i++)
        {
            held.Add(new Client(ingress, "127.0.0.1"));
            Assert.True(await held[^1].IsServedAsync());
        }

        return held;
    }

    /// <summary>One connection from one address, which stays open.</summary>
    sealed class Client : IDisposable
    {
        readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

        public Client(RunningIngress ingress, string from)
        {
            _socket.Bind(new IPEndPoint(IPAddress.Parse(from), 0));
            _socket.Connect(IPAddress.Loopback, ingress.Address.Port);
        }

        /// <summary>False when the ingress hangs up.</summary>
        public async Task<bool> IsServedAsync()
        {
            try
            {
                await _socket.SendAsync("HEAD / HTTP/1.1\r\nHost: web.example\r\n\r\n"u8.ToArray());
                var answer = new byte[4096];
                return Encoding.ASCII.GetString(answer, 0, await _socket.ReceiveAsync(answer)).StartsWith("HTTP/1.1 200 ", StringComparison.Ordinal);
            }
            catch (SocketException)
            {
                return false;
            }
        }

        public void Dispose() => _socket.Dispose();
    }
}
