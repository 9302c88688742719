using Orchestrator.Model.Meta;

namespace Orchestrator.Model.Policies;

/// <summary>
/// All namespaces share one filter table. Admission rejects a policy that would stall it, but an earlier release may
/// have stored one.
/// </summary>
public static class PolicyLimit
{
    /// <summary>A node has a filter rule for each address block and port of a rule.</summary>
    public const int MaxRules = 20_000;

    const int MaxNamespaceRules = 50_000;

    /// <summary>What even an empty policy counts, for the jumps to it.</summary>
    const int MinRules = 25;

    public static string Problem { get; } =
        $"has more than {MaxRules:N0} pairs of an address block and a port; use wider blocks, or endPort";

    public static string NamespaceProblem { get; } =
        $"takes its namespace beyond {MaxNamespaceRules:N0} pairs of an address block and a port, of which each policy counts at least {MinRules}";

    public static bool IsExceededBy(NetworkPolicySpec spec) => Count(spec) > MaxRules;

    /// <summary>The policies that allow nothing, each with the reason. In a namespace, the oldest count first.</summary>
    public static Dictionary<ResourceKey, string> Exceeding(IEnumerable<NetworkPolicy> policies)
    {
        Dictionary<ResourceKey, string> exceeding = [];
        Dictionary<string, long> used = [];
        foreach (
            var policy in policies
                .OrderBy(each => each.Metadata.CreationTimestamp ?? DateTimeOffset.MaxValue)
                .ThenBy(each => each.Name, StringComparer.Ordinal)
        )
        {
            var sum =
                used.GetValueOrDefault(policy.Namespace)
                + Math.Max(MinRules, Count(policy.Spec) + RoutedPorts.Of(policy).Count);
            if (IsExceededBy(policy.Spec))
                exceeding[policy.Key] = Problem;
            else if (sum > MaxNamespaceRules)
                exceeding[policy.Key] = NamespaceProblem;
            else
                used[policy.Namespace] = sum;
        }

        return exceeding;
    }

    static long Count(NetworkPolicySpec spec) =>
        spec.Ingress.Sum(rule => Count(rule.From, rule.Ports.Count))
        + spec.Egress.Sum(rule => Count(rule.To, rule.Ports.Count));

    static long Count(IEnumerable<NetworkPolicyPeer> peers, int ports) =>
        Math.Max(1, peers.Sum(peer => peer.IpBlock is { } block ? 1L + block.Except.Count : 0)) * Math.Max(1, ports);
}
