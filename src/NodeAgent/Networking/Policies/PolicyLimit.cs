using Orchestrator.Model.Policies;

namespace Orchestrator.NodeAgent.Networking.Policies;

/// <summary>
/// All namespaces share one filter table. Validation rejects a policy that would stall it, but an earlier release may
/// have stored one.
/// </summary>
static class PolicyLimit
{
    /// <summary>Counted as validation counts them.</summary>
    public const int MaxRules = 20_000;

    public static bool IsExceeded(NetworkPolicy policy) =>
        policy.Spec.Ingress.Sum(rule => Count(rule.From, rule.Ports.Count))
            + policy.Spec.Egress.Sum(rule => Count(rule.To, rule.Ports.Count))
        > MaxRules;

    static long Count(IEnumerable<NetworkPolicyPeer> peers, int ports) =>
        Math.Max(1, peers.Sum(peer => peer.IpBlock is { } block ? 1L + block.Except.Count : 0)) * Math.Max(1, ports);
}
