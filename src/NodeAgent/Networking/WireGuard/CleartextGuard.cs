using System.Net;
using Orchestrator.NodeAgent.Networking.Netlink;

namespace Orchestrator.NodeAgent.Networking.WireGuard;

/// <summary>
/// Drops packets with a pod's address on every interface but the bridge and the tunnel, whatever the routes say. It also
/// fits connections to the tunnel: peers accept only sources in this node's pod CIDR, and older pods have a larger MTU.
/// </summary>
static class CleartextGuard
{
    const string Table = "orch_wireguard";

    public static bool Stands(NetworkNamespace home) => FilterTables.Has(home, NftFamily.Ipv4, Table);

    public static Task SetAsync(
        NetworkNamespace home,
        ClusterNetwork network,
        string bridge,
        string tunnel,
        CancellationToken cancel
    )
    {
        var rules = Rules(NftFamily.Ipv4, network.ClusterRange, network.OwnRange.First, bridge, tunnel);
        if (network.Ipv6 is { } plan && network.Ipv6RangeOf(network.OwnRange) is { } own)
            rules += Rules(NftFamily.Ipv6, new(plan.Prefix), own.At(1), bridge, tunnel);
        return Nft.RunAsync(home, rules, cancel);
    }

    public static Task RemoveAsync(NetworkNamespace home, CancellationToken cancel) =>
        Nft.RunAsync(home, NftFamily.Ipv4.Without(Table) + (Ipv6.IsThere ? NftFamily.Ipv6.Without(Table) : ""), cancel);

    // The filters run before and after NAT. A connection from before encryption that has the node's address as its source
    // can't go on, and is reset so that the ingress does not wait on it.
    static string Rules(NftFamily family, AddressRange pods, IPAddress source, string bridge, string tunnel)
    {
        var (ip, inside) = (family.Word, $"{{ \"lo\", \"{bridge}\", \"{tunnel}\" }}");
        return $$"""
            {{family.Without(Table)}}table {{ip}} {{Table}} {
                chain cleartext {
                    {{ip}} daddr {{pods}} counter drop
                    {{ip}} saddr {{pods}} counter drop
                }
                chain arriving { type filter hook prerouting priority -300; iifname != {{inside}} jump cleartext; }
                chain leaving { type filter hook postrouting priority 200; oifname != {{inside}} jump cleartext; }
                chain source { type nat hook postrouting priority 99; oifname "{{tunnel}}" {{ip}} saddr != {{pods}} snat to {{source}}; }
                chain to_tunnel {
                    ct state established ct direction original ct reply {{ip}} daddr != {{pods}} meta l4proto tcp reject with tcp reset
                    tcp flags syn tcp option maxseg size set rt mtu
                }
                chain forwarded { type filter hook forward priority -10; oifname "{{tunnel}}" jump to_tunnel; }
                chain own { type filter hook output priority -10; oifname "{{tunnel}}" jump to_tunnel; }
            }

            """;
    }
}
