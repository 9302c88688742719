using System.Net;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Policies;

/// <summary>Charts allow the API by the ports that it has in other distributions. Such a rule allows ours too.</summary>
static class ApiEgress
{
    static readonly int[] UsualPorts = [443, 6443];

    /// <summary>The API port of the servers that the rule's peers include. As a named port, it needs no new agent.</summary>
    public static IEnumerable<NamedPortAddresses> Allowed(ClusterState state, NetworkPolicyEgressRule rule)
    {
        if (
            !rule.Ports.Any(IsUsual)
            || KubernetesService.Find(state.Find) is not { } service
            || state.Find<EndpointSlice>(EndpointSlice.KindName, service.Namespace, service.Name) is not { } slice
        )
            return [];
        List<string> servers =
        [
            .. slice
                .Endpoints.SelectMany(endpoint => endpoint.Addresses)
                .Where(text =>
                    IPAddress.TryParse(text, out var address)
                    && (rule.To.Count == 0 || rule.To.Any(peer => Includes(peer.IpBlock, address)))
                ),
        ];
        return from port in slice.RoutedPorts()
            where servers.Count > 0
            select new NamedPortAddresses
            {
                Name = KubernetesService.Name,
                Port = port.Port,
                Addresses = servers,
            };
    }

    static bool IsUsual(NetworkPolicyPort port) =>
        port is { Protocol: PortProtocol.TCP, Port: { Text: null } first }
        && UsualPorts.Any(usual => first.Number <= usual && usual <= (port.EndPort ?? first.Number));

    static bool Includes(IpBlock? block, IPAddress address) =>
        block is not null
        && IPNetwork.Parse(block.Cidr).Contains(address)
        && !block.Except.Any(except => IPNetwork.Parse(except).Contains(address));
}
