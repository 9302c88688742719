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
    /// <summary>Unspecified, loopback, link-local and multicast, and the metadata services of clouds outside those.</summary>
    static readonly IPNetwork[] Local = Ranges(
        "0.0.0.0/8,127.0.0.0/8,169.254.0.0/16,224.0.0.0/4,::/96,fe80::/10,ff00::/8,"
            + "100.100.100.200/32,168.63.129.16/32,fd00:ec2::/32,fd20:ce::254/128"
    );

    /// <summary>What the address is, if it is refused; null if it is allowed.</summary>
    /// <param name="allowed">The ranges that the namespace was granted, separated by commas.</param>
    public string? Refusal(IPAddress resolved, int port, string allowed)
    {
        var address = resolved.IsIPv4MappedToIPv6 ? resolved.MapToIPv4() : new(resolved.GetAddressBytes());
        return Array.Exists(Ranges(allowed), range => range.Contains(address)) ? null
            : Array.Exists(Local, range => range.Contains(address)) ? "a loopback, link-local or metadata address"
            : Table.InternalRanges.Have(address) ? "an address of a pod or Service"
            : (Table.MachineRanges.Have(address) || Own.Contains(address)) && !PublicPorts.Contains(port)
                ? "a port of a node"
            : null;
    }

    static IPNetwork[] Ranges(string list) =>
        Array.ConvertAll(list.Split(',', StringSplitOptions.RemoveEmptyEntries), IPNetwork.Parse);
}
