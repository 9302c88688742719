using System.Net;
using Orchestrator.Contracts;
using Orchestrator.Ingress.Routing;

namespace Orchestrator.Ingress.Forwarding;

/// <summary>
/// Decides whether the ingress may connect to an address that a user's name resolved to. It connects from the node, and
/// so past NetworkPolicies and firewalls (server-side request forgery).
/// </summary>
/// <param name="Own">The addresses of this machine.</param>
/// <param name="PublicPorts">Where ingresses listen. An authentication service is often behind one.</param>
sealed record DialPolicy(RouteTable Table, IReadOnlyCollection<IPAddress> Own, IReadOnlyCollection<int> PublicPorts)
{
    /// <summary>What the address is, if it is refused; null if it is allowed.</summary>
    /// <param name="allowed">The ranges that the namespace was granted, separated by commas.</param>
    public string? Refusal(IPAddress resolved, int port, string allowed)
    {
        var address = resolved.IsIPv4MappedToIPv6 ? resolved.MapToIPv4() : new(resolved.GetAddressBytes());
        return Array.Exists(Ranges(allowed), range => range.Contains(address)) ? null
            : LocalAddresses.Contain(address) ? "a loopback, link-local or metadata address"
            : Table.InternalRanges.Have(address) ? "an address of a pod or Service"
            : (Table.MachineRanges.Have(address) || Own.Contains(address)) && !PublicPorts.Contains(port)
                ? "a port of a node"
            : null;
    }

    static IPNetwork[] Ranges(string list) =>
        Array.ConvertAll(list.Split(',', StringSplitOptions.RemoveEmptyEntries), IPNetwork.Parse);
}
