using System.Net;
using System.Net.NetworkInformation;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Dialing;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Routes;

namespace Orchestrator.ControlPlane.Acme;

/// <summary>
/// Guards connections to hosts that a namespace names. The leader is past NetworkPolicies and firewalls, so each
/// resolved address is checked as for a route of that namespace. There is no proxy, which would connect past the check.
/// </summary>
/// <param name="nodePorts">The ports that may be used on the cluster's own machines.</param>
sealed class AcmeDialer(ClusterState state, string @namespace, params int[] nodePorts)
{
    public const int HttpPort = 80,
        HttpsPort = 443;

    public Dialer Create() =>
        new()
        {
            Guard = (target, address) =>
                Allows(address, target.Port)
                    ? null
                    : $"{target.Host} leads to a protected address, which needs the namespace's annotation {NamespaceGrants.AllowedUpstreams}",
        };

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
            || !(
                LocalAddresses.Contain(address) || cluster.Internal.Any(Has) || (isMachine && !nodePorts.Contains(port))
            );

        bool Has(IPNetwork range) => range.Contains(address);
    }
}
