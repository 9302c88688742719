using System.Globalization;
using System.Net;
using System.Text;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Reconcile.Services;

namespace Orchestrator.NodeAgent.Networking.Services;

/// <summary>A frontend's pods before and after a change; null for none.</summary>
sealed record PoolChange(Frontend Frontend, TargetPool? Before, TargetPool? After);

/// <summary>
/// The nftables program of the services of one family, as text for nft -f. Everything about a service is in elements of maps: a frontend leads to the chain for its number
/// of pods, that chain draws a number, and frontend and number lead to a pod. So a change touches some elements, whatever else there is, and is one
/// transaction. Source: nft(8), "Maps", "NAT statements"; the numbers travel in the packet's mark, in its low bits.
/// </summary>
static class ServiceRules
{
    public const string Table = "orch_services";

    /// <summary>The bit of a packet's mark that has postrouting put the node's address in the client's place.</summary>
    public const uint HideClientMark = 0x4000_0000;

    /// <summary>Clients that are remembered at a time: more than the connections a node can track.</summary>
    const int MaxRemembered = 1 << 20;

    /// <summary>The map of clients that stay with their pod: client, service, protocol and port to the number it drew.</summary>
    public const string Remembered = "remembered";

    const string NodeKey = "meta l4proto . th dport", EndOfAddress = "@nh,288,32"; // RFC 8200, section 3: of the destination

    /// <summary>The whole table anew, in place of whatever there is: packets meet the old one or the new one.</summary>
    /// <param name="range">Of services' addresses: what is for one of them, or for one on the nodes' link, and leads to no pod is refused.</param>
    /// <param name="inside">The cluster's pods; null while they are not known.</param>
    public static string Whole(NftFamily family, IPNetwork range, AddressRange? inside, IEnumerable<PoolChange> all, ISet<string> chains)
    {
        chains.Clear();
        var (ip, address) = (family.Word, family.Type);

        // The marks of other programs' connections stay, and so do the parts of the range that they route.
        return $$"""
            {{family.Without(Table)}}table {{ip}} {{Table}} {
                map services { type {{address}} . inet_proto . inet_service : verdict; }
                map backends { type {{address}} . inet_proto . inet_service . mark : {{address}} . inet_service; }
                map node_services { type inet_proto . inet_service : verdict; }
                map inside_services { type {{address}} . inet_proto . inet_service : verdict; }
                map inside_node_services { type inet_proto . inet_service : verdict; }
                map node_backends { type inet_proto . inet_service . mark : {{address}} . inet_service; }
                map remembered { {{Remembering(family).Type}}; size {{MaxRemembered}}; flags dynamic,timeout; }
                set {{BalancedAddresses.All}} { type {{address}}; }
                set {{BalancedAddresses.Restricted}} { type {{address}}; }
                set {{BalancedAddresses.Clients}} { type {{address}} . {{address}}; flags interval; }
                chain keep { {{ip}} daddr @{{BalancedAddresses.All}} meta mark set meta mark | {{BalancedAddresses.Mark}}; }
                chain keep_outside { type filter hook prerouting priority mangle; jump keep; }
                chain keep_here { type filter hook output priority mangle; jump keep; }
                chain choose_inside {
                    {{FrontendKey(family)}} vmap @inside_services
                    {{ip}} daddr @{{BalancedAddresses.All}} return
                    {{ip}} daddr != {{family.Loopback}} fib daddr type local {{NodeKey}} vmap @inside_node_services
                }
                chain choose {
                    {{FrontendKey(family)}} vmap @services
                    {{ip}} daddr @{{BalancedAddresses.All}} return
                    {{ip}} daddr != {{family.Loopback}} fib daddr type local {{NodeKey}} vmap @node_services
                }
                chain from_outside {
                    type nat hook prerouting priority dstnat
                    {{ip}} daddr @{{BalancedAddresses.Restricted}} {{ip}} daddr . {{ip}} saddr != @{{BalancedAddresses.Clients}} return
                    {{(inside is null ? "" : $"{ip} saddr {inside} jump choose_inside")}}
                    jump choose
                }
                chain from_here { type nat hook output priority -100; jump choose_inside; jump choose; }
                chain chosen {
                    {{(inside is null ? "" : $"{ip} daddr != {inside} ct original {ip} daddr != {range} meta mark & {HideClientMark | BalancedAddresses.Mark} == 0 return")}}
                    ct state new meta mark set meta mark & {{HideClientMark}}
                    meta mark set meta mark & {{~BalancedAddresses.Mark}}
                }
                chain chosen_outside { type filter hook prerouting priority dstnat + 5; ct status dnat jump chosen; }
                chain chosen_here { type filter hook output priority -95; ct status dnat jump chosen; }
                chain refuse {
                    {{ip}} daddr {{range}} oifname "{{NodeNetwork.DefaultBridge}}" meta l4proto tcp reject with tcp reset
                    {{ip}} daddr {{range}} oifname "{{NodeNetwork.DefaultBridge}}" reject with {{family.Unreachable}}
                    ct direction original {{ip}} daddr @{{BalancedAddresses.All}} meta l4proto tcp reject with tcp reset
                    ct direction original {{ip}} daddr @{{BalancedAddresses.All}} meta l4proto != {{family.Control}} reject with {{family.Unreachable}}
                }
                chain refuse_arriving { type filter hook input priority filter; jump refuse; }
                chain refuse_forwarded { type filter hook forward priority filter; jump refuse; }
                chain refuse_own { type filter hook output priority filter; jump refuse; }
            }

            """ + Change(family, all, chains);
    }

    /// <summary>The elements that differ.</summary>
    /// <param name="chains">The chains that stand; those that are missing are made, and added.</param>
    public static string Change(NftFamily family, IEnumerable<PoolChange> changes, ISet<string> chains)
    {
        SortedDictionary<string, List<string>> deleted = new(StringComparer.Ordinal), added = new(StringComparer.Ordinal);
        StringBuilder text = new();
        var table = $"{family.Word} {Table}";
        foreach (var (frontend, before, after) in changes)
        {
            var key = frontend.Address is null ? $"{Protocol(frontend)} . {frontend.Port}" : $"{frontend.Address} . {Protocol(frontend)} . {frontend.Port}";
            var prefix = frontend.Address is null ? "node_" : "";
            // Both have their pods in the same map, where the numbers of those that hide their clients are others.
            Element((frontend.Inside ? "inside_" : "") + prefix + "services", key, ChainOf(family, before, frontend), ChainOf(family, after, frontend));
            for (var i = 0; i < Math.Max(before?.Targets.Count ?? 0, after?.Targets.Count ?? 0); i++)
                Slot(prefix + "backends", key, SlotOf(before, i), SlotOf(after, i));
        }

        foreach (var (map, keys) in deleted) text.Append(CultureInfo.InvariantCulture, $"delete element {table} {map} {{ {string.Join(", ", keys)} }}\n");
        foreach (var (map, elements) in added) text.Append(CultureInfo.InvariantCulture, $"add element {table} {map} {{ {string.Join(", ", elements)} }}\n");
        return text.ToString();

        void Element(string map, string key, (string Name, string Rules)? old, (string Name, string Rules)? next)
        {
            if (old?.Name == next?.Name) return;
            if (old is not null) To(deleted, map, key);
            if (next is not { } chain) return;
            if (chains.Add(chain.Name)) text.Append(CultureInfo.InvariantCulture, $"add chain {table} {chain.Name}\n{chain.Rules}");
            To(added, map, $"{key} : goto {chain.Name}");
        }

        void Slot(string map, string key, (uint Number, Target Target)? old, (uint Number, Target Target)? next)
        {
            if (old == next) return;
            if (old is { } gone) To(deleted, map, $"{key} . {gone.Number}");
            if (next is { } come) To(added, map, $"{key} . {come.Number} : {come.Target.Address} . {come.Target.Port}");
        }
    }

    /// <summary>The number of a pool's pod.</summary>
    public static uint Number(TargetPool pool, int place) => (pool.HidesClient ? HideClientMark : 0) + (uint)place;

    static (uint, Target)? SlotOf(TargetPool? pool, int place) =>
        pool is null || place >= pool.Targets.Count ? null : (Number(pool, place), pool.Targets[place]);

    // The chain for a number of pods: shared by all services that have so many. A client that is remembered keeps its number; one that no pod has any more
    // is drawn again.
    static (string Name, string Rules)? ChainOf(NftFamily family, TargetPool? pool, Frontend frontend)
    {
        if (pool is null || pool.Targets.Count == 0) return null;
        var node = frontend.Address is null ? "node_" : "";
        var sticky = pool.StickySeconds > 0 ? $"_sticky_{pool.StickySeconds}" : "";
        var name = $"{node}{(pool.HidesClient ? "hidden_" : "")}pick_{pool.Targets.Count}{sticky}";
        var (ip, key, client) = (family.Word, FrontendKey(family), Remembering(family).Client);
        var rule = $"add rule {ip} {Table} {name}";
        var draw = $"{rule} meta mark set numgen random mod {pool.Targets.Count}{(pool.HidesClient ? $" offset {HideClientMark}" : "")}\n";
        var lead = $"{rule} dnat {ip} to {(frontend.Address is null ? NodeKey : key)} . meta mark map @{node}backends\n";
        var remember = $"{rule} meta mark set {client} map @{Remembered}\n{rule} update @{Remembered} {{ {client} timeout {pool.StickySeconds}s : meta mark }}\n";
        return (name, sticky.Length == 0 ? draw + lead : draw + remember + lead + draw + lead);
    }

    // The client and what it asked for. Such a key has room for sixteen bytes (a limit of nft's), so that of IPv6 it has the client's hash and the end of the address, which tells services apart;
    // nft can't list maps that are said to have a hash in their keys, and so this one is said to have four bytes of the packet there.
    static (string Type, string Client) Remembering(NftFamily family) => family.Family == IpFamily.IPv4
        ? ("type ipv4_addr . ipv4_addr . inet_proto . inet_service : mark", $"ip saddr . {FrontendKey(family)}")
        : ($"typeof @nh,160,32 . {EndOfAddress} . {NodeKey} : meta mark", $"jhash ip6 saddr mod 4294967295 seed 0x1 . {EndOfAddress} . {NodeKey}");

    static string FrontendKey(NftFamily family) => $"{family.Word} daddr . {NodeKey}";

    static string Protocol(Frontend frontend) => frontend.Protocol switch
    {
        PortProtocol.TCP => "tcp",
        PortProtocol.UDP => "udp",
        PortProtocol.SCTP => "sctp",
    };

    static void To(SortedDictionary<string, List<string>> lists, string map, string element)
    {
        if (!lists.TryGetValue(map, out var list)) lists[map] = list = [];
        list.Add(element);
    }
}
