using System.Net;
using Orchestrator.Model.Nodes;

namespace Orchestrator.Reconcile.Mesh;

/// <summary>
/// Plans one node's side of the WireGuard mesh. Each node plans for itself, so that a new key or another relay needs no
/// control plane.
/// </summary>
public static class MeshPlanner
{
    /// <summary>Outer IPv6 40, UDP 8, WireGuard 32. Over IPv4 that leaves room for PPPoE.</summary>
    public const int OverheadBytes = 80;

    /// <summary>The least that IPv6 accepts (RFC 8200, section 5).</summary>
    public const int MinMtu = 1280;

    /// <summary>A cloud's jumbo frames end at its border.</summary>
    public const int InternetMtu = 1500;

    public static MeshPlan Plan(MeshNode self, IReadOnlyList<MeshNode> nodes, MeshObservation seen)
    {
        var others = (
            from node in nodes
            where node.Name != self.Name && node.Identity is { Key.Length: > 0 }
            select (Node: node, Identity: node.Identity!) // matched above
        ).ToLookup(each => self.Identity is { BehindNat: true } && each.Identity.BehindNat);
        var (direct, relayed) = (others[false], others[true]);

        // Both ends must choose the same relay, as WireGuard accepts a source address from one peer only. A relay sees
        // what it forwards, so servers come first.
        var relay = direct
            .Where(_ => relayed.Any())
            .OrderBy(each =>
                seen.Unreachable.Contains(each.Node.Name) || !seen.Connected.Contains(KeyOf(each.Identity))
            )
            .ThenBy(each => !each.Identity.IsServer)
            .ThenBy(each => each.Node.Name, StringComparer.Ordinal)
            .Select(each => each.Node.Name)
            .FirstOrDefault();

        List<MeshPeer> peers = [];
        foreach (var (node, identity) in direct)
        {
            var key = KeyOf(identity);
            var endpoint = identity.BehindNat ? null : new IPEndPoint(node.Address, PodEncryption.Port);
            var forwarded = node.Name == relay ? relayed.SelectMany(each => each.Node.Ranges) : [];
            peers.Add(new(node.Name, key, endpoint, [.. node.Ranges, .. forwarded]));
            if (identity.NextKey.Length > 0 && identity.NextKey != key)
                peers.Add(new(node.Name, identity.NextKey, null, []));
        }

        return new(peers, relay);

        // A handshake with the next key proves that its owner has switched.
        string KeyOf(MeshIdentity identity) =>
            seen.Connected.Contains(identity.NextKey) ? identity.NextKey : identity.Key;
    }

    /// <summary>The largest packet inside a node's tunnels. A router hides its line's MTU, so NAT gets the least.</summary>
    public static int Mtu(int linkMtu, bool isBehindNat) =>
        isBehindNat ? MinMtu : Math.Clamp(linkMtu, MinMtu + OverheadBytes, InternetMtu) - OverheadBytes;

    public static int RouteMtu(int ownMtu, MeshNode to) =>
        to.Identity is { } other ? Math.Min(ownMtu, Mtu(other.LinkMtu, other.BehindNat)) : ownMtu;

    /// <summary>Whether a node can switch to its next key. Unreachable nodes have no connections to lose.</summary>
    public static bool MaySwitch(MeshNode self, string nextKey, MeshObservation seen) =>
        self.Identity is { } published
        && published.NextKey == nextKey
        && seen.Unreachable.IsSupersetOf(published.Awaited);

    /// <summary>The nodes that would be cut off from this one if encryption began now.</summary>
    public static IEnumerable<string> Unconnected(MeshNode self, IReadOnlyList<MeshNode> nodes, MeshObservation seen)
    {
        var reached = Plan(self, nodes, seen)
            .Peers.Where(peer => seen.Connected.Contains(peer.Key))
            .SelectMany(peer => peer.AllowedIps)
            .ToHashSet();
        return from node in nodes where node.Name != self.Name && !reached.IsSupersetOf(node.Ranges) select node.Name;
    }
}
