using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Orchestrator.Contracts;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Routes;

namespace Orchestrator.ControlPlane.Acme;

/// <summary>
/// Connects for a namespace's Issuer. The leader is past NetworkPolicies and firewalls, so each resolved address is
/// checked as for a route of that namespace.
/// </summary>
sealed class AcmeDialer(ClusterState state, string @namespace)
{
    const int HttpsPort = 443;

    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken token)
    {
        var (host, port) = (context.DnsEndPoint.Host, context.DnsEndPoint.Port);
        var resolved = IPAddress.TryParse(host, out var literal)
            ? [literal]
            : await Dns.GetHostAddressesAsync(host, token);
        if (Array.FindAll(resolved, each => Allows(each, port)) is not [_, ..] allowed)
            throw new SocketException(
                (int)SocketError.AccessDenied,
                $"{host} leads to a protected address, which needs the namespace's annotation {NamespaceGrants.AllowedUpstreams}"
            );
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(allowed, port, token);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    bool Allows(IPAddress resolved, int port)
    {
        var address = resolved.IsIPv4MappedToIPv6 ? resolved.MapToIPv4() : new(resolved.GetAddressBytes());
        var cluster = ClusterAddresses.Of(state);
        var isMachine =
            cluster.Machines.Any(Has)
            || NetworkInterface
                .GetAllNetworkInterfaces()
                .SelectMany(each => each.GetIPProperties().UnicastAddresses)
                .Any(each => each.Address.Equals(address));
        return ClusterAddresses
                .AllowedFor(state, @namespace, $"{address}")
                .SelectMany(ClusterAddresses.RangeOf)
                .Any(Has)
            || !(LocalAddresses.Contain(address) || cluster.Internal.Any(Has) || (isMachine && port != HttpsPort));

        bool Has(IPNetwork range) => range.Contains(address);
    }
}
