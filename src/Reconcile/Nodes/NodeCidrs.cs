using System.Globalization;
using System.Net;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>Gives every node a range of its own for its pods' addresses, out of the cluster's range, and one of IPv6 with the same number in a cluster of both families.</summary>
public static class NodeCidrs
{
    /// <summary>The size of a node's range: 254 addresses, of which the node keeps the first for its bridge.</summary>
    public const int NodePrefixLength = 24;

    public static Plan Reconcile(ClusterState state, IPNetwork cluster, Ipv6Plan? ipv6 = null)
    {
        var nodes = state.All<Node>(Node.KindName).ToList();
        var taken = nodes.Select(node => node.Spec.PodCidr).OfType<string>().ToHashSet(StringComparer.Ordinal);
        var members = NetworkMember.All(state).Where(member => member.PodCidr is { } range && taken.Add(range)).ToDictionary(member => member.Name, member => member.PodCidr);
        using var untaken = Ranges(cluster).Where(range => !taken.Contains(range)).GetEnumerator();
        var operations = new List<Operation>();
        var because = new List<string>();
        foreach (var node in nodes)
        {
            if (node.Spec.PodCidr is { } own)
            {
                if (BothOf(own) is { Count: > 0 } both && !both.SequenceEqual(node.Spec.PodCidrs)) operations.Add(new Update(node with { Spec = node.Spec with { PodCidrs = both } }));
                continue;
            }

            var inherited = members.GetValueOrDefault(node.Name); // a server that gains --agent keeps its network
            if (inherited is null && !untaken.MoveNext())
            {
                because.Add($"no pod CIDR is left in {cluster} for node {node.Name}");
                continue;
            }

            var free = inherited ?? untaken.Current;
            operations.Add(new Update(node with { Spec = node.Spec with { PodCidr = free, PodCidrs = BothOf(free) } }));
            because.Add($"{node.Name} gets {free}");
        }

        return because.Count + operations.Count == 0 ? Plan.Nothing : new Plan(operations, string.Join("; ", because));

        IReadOnlyList<string> BothOf(string range) => ipv6 is null ? [] : [range, ipv6.RangeOf(IPNetwork.Parse(range)).ToString()];
    }

    public static IEnumerable<string> Ranges(IPNetwork cluster)
    {
        var first = BitConverter.ToUInt32([.. cluster.BaseAddress.GetAddressBytes().Reverse()]);
        var count = 1u << (NodePrefixLength - cluster.PrefixLength);
        for (var i = 0u; i < count; i++)
        {
            var address = first + (i << (32 - NodePrefixLength));
            yield return string.Create(CultureInfo.InvariantCulture, $"{address >> 24}.{address >> 16 & 255}.{address >> 8 & 255}.{address & 255}/{NodePrefixLength}");
        }
    }
}
