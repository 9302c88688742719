using System.Net;
using System.Net.NetworkInformation;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Networking;

namespace Orchestrator.NodeAgent.Images;

/// <summary>What an image's name must not make a node connect to: no NetworkPolicy or firewall would stop it.</summary>
static class ProtectedAddresses
{
    /// <returns>What is at the address; null if anyone may connect to it.</returns>
    public static string? Describe(ClusterNetwork? network, IPAddress address, bool isWebPort)
    {
        if (
            ServiceNetwork.Range.Contains(address)
            || network?.ClusterRange.OffsetOf(address) is not null
            || network?.Ipv6?.Prefix.Contains(address) == true
        )
            return "the address of a pod or Service";
        // A registry in the cluster is usually behind the ingress.
        return !isWebPort && (network?.Peers.Any(peer => peer.Address.Equals(address)) == true || IsLocal(address))
            ? "a port of a node"
            : null;
    }

    static bool IsLocal(IPAddress address) =>
        IPAddress.IsLoopback(address)
        || address.Equals(IPAddress.Any)
        || address.Equals(IPAddress.IPv6Any)
        || NetworkInterface
            .GetAllNetworkInterfaces()
            .SelectMany(each => each.GetIPProperties().UnicastAddresses)
            .Any(each => each.Address.Equals(address));
}
