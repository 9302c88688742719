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
    public static string Whole(NftFamily family, IEnumerable<NetworkPolicy> policies, IEnumerable<LocalPod> pods)
    {
        var ip = family.Word;
        var ordered = policies.OrderBy(policy => policy.Namespace, StringComparer.Ordinal).ThenBy(policy => policy.Name, StringComparer.Ordinal).ToList();
        var oversized = ordered.Where(PolicyLimit.IsExceeded).Select(policy => policy.Key).ToHashSet();
        StringBuilder sets = new(), chains = new();
        List<string> inward = [], outward = [];
        Dictionary<string, string> known = new(StringComparer.Ordinal);
        foreach (var (pod, address) in pods.Select(pod => (Pod: pod, Address: pod.AddressOf(family.Family)!)).Where(each => each.Address is not null).OrderBy(each => each.Address, StringComparer.Ordinal)) // asked for
        {
            var own = ordered.Where(policy => policy.Namespace == pod.Pod.Namespace && policy.Spec.PodSelector.Matches(pod.Pod.Metadata.Labels)).ToList();
            var to = own.Where(policy => policy.Spec.LimitsIngress).ToList();
            var from = own.Where(policy => policy.Spec.LimitsEgress).ToList();
            if (to.Count > 0) Chain("to", inward, address, to.Where(Fits).SelectMany(policy => policy.Spec.Ingress.SelectMany((rule, i) => Inward(family, policy, rule, i, pod, SetOf))));
            if (from.Count > 0) Chain("from", outward, address, from.Where(Fits).SelectMany(policy => policy.Spec.Egress.SelectMany((rule, i) => Outward(family, policy, rule, i, SetOf))));
        }

        return string.Create(CultureInfo.InvariantCulture, $$"""
            {{family.Without(Table)}}table {{ip}} {{Table}} {
            {{sets}}{{chains}}    map limited_to { type {{family.Type}} : verdict;{{Elements(inward)}} }
                map limited_from { type {{family.Type}} : verdict;{{Elements(outward)}} }
                chain forward {
                    type filter hook forward priority filter - 1; policy accept;
                    ct state established,related accept
                    {{ip}} saddr vmap @limited_from
                    {{ip}} daddr vmap @limited_to
                }
            }

            """);

        // One that does not still isolates its pods: it fails closed.
        bool Fits(NetworkPolicy policy) => !oversized.Contains(policy.Key);

        // A pod always reaches itself.
        void Chain(string direction, List<string> map, string address, IEnumerable<string> allowed)
        {
            var name = $"{direction}_{address.Replace('.', '_').Replace(':', '_')}";
            chains.Append(CultureInfo.InvariantCulture, $"    chain {name} {{\n        {ip} {(direction == "to" ? "saddr" : "daddr")} {address} return\n");
            foreach (var line in allowed.Distinct()) chains.Append(CultureInfo.InvariantCulture, $"        {line}return\n");
            chains.Append("        drop\n    }\n");
            map.Add($"{address} : jump {name}");
        }

        string SetOf(IReadOnlyList<string> addresses)
        {
            var text = string.Join(", ", addresses);
            if (known.TryGetValue(text, out var name)) return name;
            known[text] = name = string.Create(CultureInfo.InvariantCulture, $"peers_{known.Count}");
            sets.Append(CultureInfo.InvariantCulture, $"    set {name} {{ type {family.Type}; elements = {{ {text} }} }}\n");
            return name;
        }
    }

    static string Elements(List<string> elements) => elements.Count == 0 ? "" : $" elements = {{ {string.Join(", ", elements)} }}";

    // The start of each line that lets something through; what it matches ends with a blank.
    static IEnumerable<string> Inward(NftFamily family, NetworkPolicy policy, NetworkPolicyIngressRule rule, int number, LocalPod pod, Func<IReadOnlyList<string>, string> setOf)
    {
        var resolved = number < policy.Status.Ingress.Count ? policy.Status.Ingress[number] : new PeerAddresses();
        var ports = rule.Ports.Count == 0 ? [""] : rule.Ports.SelectMany(port => PortsOf(port, name => NumbersOf(pod.Pod, name, port.Protocol))).ToList();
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

    static IEnumerable<string> PortsOf(NetworkPolicyPort port, Func<string, IEnumerable<int>> numbersOf)
    {
        var protocol = Word(port.Protocol);
        if (port.Port is not { } wanted) return [$"meta l4proto {protocol} "];
        if (wanted.Text is { } name) return numbersOf(name).Distinct().Order().Select(number => string.Create(CultureInfo.InvariantCulture, $"{protocol} dport {number} "));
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
