using System.Net;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;

namespace Orchestrator.Diagnosis.Outcomes;

/// <summary>Finds the NetworkPolicy behind TCP connections that were seen to time out.</summary>
static class PolicyDenials
{
    /// <param name="from">Null if the address is unknown; then only a denial of all addresses is found.</param>
    /// <param name="isIngress">The client is an ingress, for which a policy may have routed ports.</param>
    public static NetworkPolicy? Inbound(ClusterView view, Pod to, int port, string? from, bool isIngress) =>
        Denying(
            view,
            to,
            spec => spec.LimitsIngress,
            policy =>
                (isIngress && RoutedPorts.Of(policy).Any(each => each == port))
                || policy
                    .Spec.Ingress.Where(
                        (rule, i) =>
                            Allows(rule.Ports, port, to)
                            && Allows(rule.From, policy.Status.Ingress.ElementAtOrDefault(i), from)
                    )
                    .Any()
        );

    public static NetworkPolicy? Outbound(ClusterView view, Pod from, string address, int port, Pod? to) =>
        Denying(
            view,
            from,
            spec => spec.LimitsEgress,
            policy =>
                policy
                    .Spec.Egress.Where(
                        (rule, i) =>
                            Allows(rule.Ports, port, to)
                            && Allows(rule.To, policy.Status.Egress.ElementAtOrDefault(i), address)
                    )
                    .Any()
        );

    static NetworkPolicy? Denying(
        ClusterView view,
        Pod pod,
        Func<NetworkPolicySpec, bool> limits,
        Predicate<NetworkPolicy> allows
    )
    {
        var selecting = view.In<NetworkPolicy>(NetworkPolicy.KindName, pod.Namespace)
            .Where(policy => limits(policy.Spec) && policy.Spec.PodSelector.Matches(pod.Metadata.Labels))
            .ToList();
        return pod.Spec.HostNetwork || selecting.Exists(allows)
            ? null
            : selecting.MaxBy(each => each.Metadata.CreationTimestamp);
    }

    static bool Allows(IReadOnlyList<NetworkPolicyPort> ports, int port, Pod? to) =>
        ports.Count == 0
        || ports.Any(each =>
            each.Protocol == PortProtocol.TCP
            && each.Port switch
            {
                null => true,
                { Text: { } name } => to?.Spec.Lasting()
                    .SelectMany(container => container.Ports)
                    .Any(own => own.Name == name && own.Port == port) != false,
                { Number: var first } => port >= first && port <= (each.EndPort ?? first),
            }
        );

    static bool Allows(IReadOnlyList<NetworkPolicyPeer> peers, PeerAddresses? selected, string? address) =>
        peers.Count == 0
        || selected?.Addresses.Contains(address) == true
        || peers
            .Select(peer => peer.IpBlock)
            .OfType<IpBlock>()
            .Any(block =>
                !IPAddress.TryParse(address, out var parsed)
                || (Has(block.Cidr, parsed) && !block.Except.Any(range => Has(range, parsed)))
            );

    static bool Has(string cidr, IPAddress address) =>
        IPNetwork.TryParse(cidr, out var range) && range.Contains(address);
}
