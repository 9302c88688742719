namespace Orchestrator.Model.Policies;

/// <summary>
/// All namespaces share one filter table. Validation rejects a policy that would stall it, but an earlier release may
/// have stored one.
/// </summary>
public static class PolicyLimit
{
    /// <summary>A node has a filter rule for each address block and port of a rule.</summary>
    public const int MaxRules = 20_000;

    public static string Problem { get; } =
        $"has more than {MaxRules:N0} pairs of an address block and a port; use wider blocks, or endPort";

    public static bool IsExceeded(NetworkPolicy policy) => IsExceededBy(policy.Spec);

    public static bool IsExceededBy(NetworkPolicySpec spec) =>
        spec.Ingress.Sum(rule => Count(rule.From, rule.Ports.Count))
            + spec.Egress.Sum(rule => Count(rule.To, rule.Ports.Count))
        > MaxRules;

    static long Count(IEnumerable<NetworkPolicyPeer> peers, int ports) =>
        Math.Max(1, peers.Sum(peer => peer.IpBlock is { } block ? 1L + block.Except.Count : 0)) * Math.Max(1, ports);
}
