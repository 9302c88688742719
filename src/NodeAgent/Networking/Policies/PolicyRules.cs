using System.Globalization;
using System.Net;
using System.Text;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Services;

namespace Orchestrator.NodeAgent.Networking.Policies;

/// <summary>A pod of this node that has an address of its own.</summary>
/// <param name="Ipv6">Its address of the other family, where it has one.</param>
sealed record LocalPod(Pod Pod, string Address, string? Ipv6 = null)
{
    /// <summary>Its addresses: one, or one of each family.</summary>
    public IEnumerable<string> Addresses => Ipv6 is null ? [Address] : [Address, Ipv6];

    /// <summary>Null when it has none of the family.</summary>
    public string? AddressOf(IpFamily family) => family == IpFamily.IPv6 ? Ipv6 : Address;
}

/// <summary>
/// The nftables program of the policies for one family of addresses, as text for nft -f: packets to or from a pod that is limited pass its chain, which lets through what a policy allows and drops
/// the rest. Everything that a pod sends passes the node, to its neighbours too, so the forward hook sees it all; the node's own packets (probes, answers to names)
/// do not pass there and are never limited. Source: nft(8); Kubernetes, "Network Policies".
/// </summary>
static class PolicyRules
{
    public const string Table = "orch_policies";

    /// <summary>The whole table, in place of whatever there is: packets meet the old one or the new one. The same for the same policies and pods in any order.</summary>
    /// <remarks>Pods share the chain of a policy, so that the table does not grow with pods times rules. An accept ends only its own base chain.</remarks>
    /// <param name="podRange">Null while it is not known, which keeps routed ports closed.</param>
    public static string Whole(NftFamily family, IEnumerable<NetworkPolicy> policies, IEnumerable<LocalPod> pods, AddressRange? podRange = null)
    {
        var ip = family.Word;
        var ordered = policies.OrderBy(policy => policy.Namespace, StringComparer.Ordinal).ThenBy(policy => policy.Name, StringComparer.Ordinal).ToList();
        var oversized = PolicyLimit.Exceeding(ordered);
        var local = pods.Select(pod => (pod.Pod, Address: pod.AddressOf(family.Family)!)).Where(each => each.Address is not null) // asked for
            .OrderBy(each => each.Address, StringComparer.Ordinal).ToLookup(each => each.Pod.Namespace);
        StringBuilder sets = new(), chains = new();
        SortedDictionary<string, List<string>> inward = new(StringComparer.Ordinal), outward = new(StringComparer.Ordinal);
        Dictionary<string, string> knownSets = new(StringComparer.Ordinal), knownChains = new(StringComparer.Ordinal);
        foreach (var policy in ordered)
        {
            var selected = local[policy.Namespace].Where(each => policy.Spec.PodSelector.Matches(each.Pod.Metadata.Labels)).ToList();
            if (selected.Count == 0) continue;
            if (policy.Spec.LimitsIngress)
                Limit(inward, policy.Spec.Ingress.SelectMany((rule, i) => Inward(family, policy, rule, i, Named, AddressSet)).Concat(Routed(family, policy, podRange)));
            if (policy.Spec.LimitsEgress) Limit(outward, policy.Spec.Egress.SelectMany((rule, i) => Outward(family, policy, rule, i, AddressSet)));

            // An oversized one still isolates its pods: it fails closed.
            void Limit(SortedDictionary<string, List<string>> jumps, IEnumerable<string> allowed)
            {
                var chain = oversized.ContainsKey(policy.Key) ? null : Chain(allowed.Select(line => $"{line}accept"));
                foreach (var (_, address) in selected)
                {
                    jumps.TryAdd(address, []);
                    if (chain is not null) jumps[address].Add($"jump {chain}");
                }
            }

            IEnumerable<string> Named(string name, PortProtocol protocol) =>
                selected.SelectMany(each => NumbersOf(each.Pod, name, protocol), (each, number) => $"{each.Address} . {number}").Distinct().ToList() is [_, ..] pairs
                    ? [$"{ip} daddr . {Word(protocol)} dport @{Set($"{family.Type} . inet_service", pairs)} "]
                    : [];
        }

        var (to, from) = (Verdicts(inward, "saddr"), Verdicts(outward, "daddr"));
        return string.Create(CultureInfo.InvariantCulture, $$"""
            {{family.Without(Table)}}table {{ip}} {{Table}} {
            {{sets}}{{chains}}    map limited_to { type {{family.Type}} : verdict;{{Elements(to)}} }
                map limited_from { type {{family.Type}} : verdict;{{Elements(from)}} }
                chain from_pods {
                    type filter hook forward priority filter - 2; policy accept;
                    ct state established,related accept
                    {{ip}} saddr vmap @limited_from
                }
                chain to_pods {
                    type filter hook forward priority filter - 1; policy accept;
                    ct state established,related accept
                    {{ip}} daddr vmap @limited_to
                }
            }

            """);

        // A pod always reaches itself.
        List<string> Verdicts(SortedDictionary<string, List<string>> jumps, string peer) =>
            [.. jumps.Select(pod => $"{pod.Key} : jump {Chain([$"{ip} {peer} {pod.Key} accept", $"jump {Chain([.. pod.Value, "drop"])}"])}")];

        // Null without rules.
        string? Chain(IEnumerable<string> rules) => string.Concat(rules.Distinct().Select(rule => $"        {rule}\n")) is [_, ..] body
            ? Declare(chains, knownChains, "chain", $"{{\n{body}    }}")
            : null;

        string AddressSet(IReadOnlyList<string> addresses) => Set(family.Type, addresses);

        string Set(string type, IReadOnlyList<string> elements) => Declare(sets, knownSets, "set", $"{{ type {type}; elements = {{ {string.Join(", ", elements)} }} }}");
    }

    /// <returns>The name of the chain or set with this body, which is written only once.</returns>
    static string Declare(StringBuilder text, Dictionary<string, string> known, string kind, string body)
    {
        if (known.TryAdd(body, $"{kind}_{known.Count}")) text.Append(CultureInfo.InvariantCulture, $"    {kind} {known[body]} {body}\n");
        return known[body];
    }

    // Through the tunnel, a node sends from the first address of its /24, which no pod has.
    static IEnumerable<string> Routed(NftFamily family, NetworkPolicy policy, AddressRange? podRange) =>
        family.Family == IpFamily.IPv4 && podRange is not null && string.Join(", ", RoutedPorts.Of(policy).Distinct()) is [_, ..] ports
            ? [$"ip saddr != {podRange} tcp dport {{ {ports} }} ", $"ip saddr & 0.0.0.255 == 0.0.0.0 tcp dport {{ {ports} }} "]
            : [];

    static string Elements(List<string> elements) => elements.Count == 0 ? "" : $" elements = {{ {string.Join(", ", elements)} }}";

    // The start of each line that lets something through; what it matches ends with a blank.
    static IEnumerable<string> Inward(NftFamily family, NetworkPolicy policy, NetworkPolicyIngressRule rule, int number, Func<string, PortProtocol, IEnumerable<string>> named, Func<IReadOnlyList<string>, string> setOf)
    {
        var resolved = number < policy.Status.Ingress.Count ? policy.Status.Ingress[number] : new PeerAddresses();
        var ports = rule.Ports.Count == 0 ? [""] : rule.Ports.SelectMany(port => PortsOf(port, name => named(name, port.Protocol))).ToList();
        return from peer in Peers(family, "saddr", rule.From, resolved.Addresses, setOf) from port in ports select peer + port;
    }

    static IEnumerable<string> Outward(NftFamily family, NetworkPolicy policy, NetworkPolicyEgressRule rule, int number, Func<IReadOnlyList<string>, string> setOf)
    {
        var resolved = number < policy.Status.Egress.Count ? policy.Status.Egress[number] : new PeerAddresses();
        var ports = rule.Ports.Count == 0 ? [""] : rule.Ports.Where(port => port.Port?.Text is null).SelectMany(port => PortsOf(port, static _ => [])).ToList();
        foreach (var peer in Peers(family, "daddr", rule.To, resolved.Addresses, setOf))
            foreach (var port in ports) yield return peer + port;
        foreach (var (named, addresses) in resolved.Named.Select(named => (named, Of(family, named.Addresses))).Where(each => each.Item2.Count > 0))
            yield return $"{family.Word} daddr @{setOf(addresses)} {Word(named.Protocol)} dport {named.Port.ToString(CultureInfo.InvariantCulture)} ";
    }

    static IEnumerable<string> Peers(NftFamily family, string side, IReadOnlyList<NetworkPolicyPeer> peers, IReadOnlyList<string> all, Func<IReadOnlyList<string>, string> setOf)
    {
        if (peers.Count == 0) yield return "";
        if (Of(family, all) is { Count: > 0 } addresses) yield return $"{family.Word} {side} @{setOf(addresses)} ";
        foreach (var block in peers.Select(peer => peer.IpBlock).OfType<IpBlock>().Where(block => IpFamilies.Of(block.Cidr) == family.Family))
            yield return $"{family.Word} {side} {IPNetwork.Parse(block.Cidr)} {string.Concat(block.Except.Select(except => $"{family.Word} {side} != {IPNetwork.Parse(except)} "))}";
    }

    static IReadOnlyList<string> Of(NftFamily family, IReadOnlyList<string> addresses) => [.. addresses.Where(address => IpFamilies.Of(address) == family.Family)];

    static IEnumerable<string> PortsOf(NetworkPolicyPort port, Func<string, IEnumerable<string>> named)
    {
        var protocol = Word(port.Protocol);
        if (port.Port is not { } wanted) return [$"meta l4proto {protocol} "];
        if (wanted.Text is { } name) return named(name);
        var last = port.EndPort is { } end && end != wanted.Number ? string.Create(CultureInfo.InvariantCulture, $"-{end}") : "";
        return [string.Create(CultureInfo.InvariantCulture, $"{protocol} dport {wanted.Number}{last} ")];
    }

    static IEnumerable<int> NumbersOf(Pod pod, string name, PortProtocol protocol) =>
        pod.Spec.Lasting().SelectMany(container => container.Ports).Where(port => port.Name == name && port.Protocol == protocol).Select(port => port.Port);

    static string Word(PortProtocol protocol) => protocol switch
    {
        PortProtocol.TCP => "tcp",
        PortProtocol.UDP => "udp",
        PortProtocol.SCTP => "sctp",
    };
}
