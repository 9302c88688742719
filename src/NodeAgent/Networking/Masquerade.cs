using System.Net;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Networking.Netlink;
using Orchestrator.NodeAgent.Networking.Policies;
using Orchestrator.NodeAgent.Networking.Services;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>
/// Source translation: for packets that leave the pods' range, for connections from outside that go on to other nodes, and for a pod that reaches itself
/// through a service. The node's own pods are found by answers from everywhere, and policies are to know them. One nftables table of our own for each family, replaced in one transaction.
/// </summary>
static class Masquerade
{
    const string Table = "orch_nat";

    public static Task SetAsync(NetworkNamespace home, ClusterNetwork network, string bridge, IPAddress? bindAddress, CancellationToken cancel)
    {
        // As many IPv6 addresses as the node has of IPv4.
        var pods = (int)network.OwnRange.Count - 2;
        var rules = Rules(NftFamily.Ipv4, network.OwnRange, network.ClusterRange, pods, bridge);

        // In this table, since an earlier release replaces it: after a rollback, a stale filter would lock new nodes out.
        rules += $"table ip {Table} {{\n{Tunnel.Filter(network, bindAddress)}\n}}\n";

        // Where another program routes the Service CIDR, the node's connections have a source that remote pods can't reach.
        rules += $"add rule ip {Table} postrouting ct status dnat ct original ip daddr {ServiceNetwork.Range} ip saddr != {network.ClusterRange} fib saddr type local masquerade\n";
        if (network.Ipv6 is { } ipv6) rules += Rules(NftFamily.Ipv6, network.Ipv6RangeOf(network.OwnRange)!, new AddressRange(ipv6.Prefix), pods, bridge);
        return Nft.RunAsync(home, rules, cancel);
    }

    public static bool Stands(NetworkNamespace home, ClusterNetwork network) =>
        FilterTables.Has(home, NftFamily.Ipv4, Table) && (network.Ipv6 is null || FilterTables.Has(home, NftFamily.Ipv6, Table));

    public static Task RemoveAsync(NetworkNamespace home, CancellationToken cancel) => Nft.RunAsync(home,
        string.Concat((Ipv6.IsThere ? [NftFamily.Ipv4, NftFamily.Ipv6] : (NftFamily[])[NftFamily.Ipv4]).SelectMany(static family => (string[])[Table, ServiceRules.Table, PolicyRules.Table, IsolationRules.Table], static (family, table) => family.Without(table))), cancel);

    static string Rules(NftFamily family, AddressRange own, AddressRange cluster, int pods, string bridge) => $$"""
        {{family.Without(Table)}}table {{family.Word}} {{Table}} {
            set selves {
                type {{family.Type}} . {{family.Type}}
                elements = { {{string.Join(", ", Enumerable.Range(1, pods).Select(offset => own.At(offset)).Select(address => $"{address} . {address}"))}} }
            }
            chain clamp_mss {
                type filter hook forward priority mangle; policy accept;
                {{family.Word}} saddr {{own}} tcp flags & (syn | rst) == syn tcp option maxseg size set rt mtu
            }
            chain postrouting {
                type nat hook postrouting priority 100; policy accept;
                meta mark & {{ServiceRules.HideClientMark}} != 0 ct status dnat {{family.Word}} saddr != {{own}} masquerade
                ct status dnat {{family.Word}} saddr . {{family.Word}} daddr @selves masquerade
                {{family.Word}} saddr {{own}} {{family.Word}} daddr != {{cluster}} oifname != "{{bridge}}" masquerade
            }
        }

        """;
}
