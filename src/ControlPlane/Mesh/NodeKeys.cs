using System.Text.RegularExpressions;
using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Leading;
using Orchestrator.ServerCore.Peering;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Mesh;

/// <summary>Stores the public keys that nodes report, and lists them for the others. A node never names its own range.</summary>
static partial class NodeKeys
{
    /// <summary>Why a report is not stored; null if it is. With another's key, a node would cut that one off.</summary>
    public static string? Rejection(ClusterState state, string node, WireGuardReport report)
    {
        var keys = new[] { report.Key, report.NextKey }.Where(key => key.Length > 0).ToList();
        if (!keys.TrueForAll(key => KeyText().IsMatch(key)))
            return "it reports an invalid WireGuard key";
        var owners =
            from other in MeshState.Of(state).Nodes
            where
                other.Key != node
                && (keys.Contains(other.Value.Key) || keys.Contains(other.Value.NextKey))
                && Exists(state, other.Key)
            select other.Key;
        return owners.FirstOrDefault() is { } owner
            ? $"it reports the WireGuard key of {owner}; delete agent/wireguard.json in its data directory, and restart orchd"
            : null;
    }

    /// <summary>The writes for a heartbeat; mostly none.</summary>
    public static IReadOnlyList<Operation> Decide(ClusterState state, string node, WireGuardReport? report)
    {
        var mesh = MeshState.Of(state);
        var stored = mesh.Nodes.GetValueOrDefault(node);
        if (report is null)
            return stored is null || mesh.Mode == EncryptionMode.On ? [] : [new Delete(WireGuardRecord.KeyOf(node))];
        var standby = mesh
            .Nodes.Values.Select(other => other.NextKey)
            .Intersect(report.StandbyKeys)
            .Order(StringComparer.Ordinal);
        WireGuardRecord record = new(
            report.Key,
            report.NextKey,
            report.BehindNat,
            report.LinkMtu,
            string.Join(' ', standby),
            report.Ready
        );
        if (record == stored || Rejection(state, node, report) is not null)
            return [];
        var removed = mesh.Nodes.Keys.Where(other => other != node && !Exists(state, other));
        return
        [
            state.Put(WireGuardRecord.Prefix + node, record),
            .. removed.Select(other => new Delete(WireGuardRecord.KeyOf(other))),
        ];
    }

    /// <summary>Null for a node that has reported nothing, or whose certificate is revoked.</summary>
    public static WireGuardPeer? PeerOf(ClusterState state, string node)
    {
        var mesh = MeshState.Of(state);
        if (!mesh.Nodes.TryGetValue(node, out var record) || MemberRecord.Of(state, node) is { Removed: not null })
            return null;
        return new()
        {
            Key = record.Key,
            NextKey = record.NextKey,
            BehindNat = record.BehindNat,
            LinkMtu = record.LinkMtu,
            IsServer = mesh.Servers.Any(server => server.Name == node),
            Awaited =
            {
                record.NextKey.Length == 0
                    ? []
                    : state
                        .All<Node>(Node.KindName)
                        .Where(other => IsAwaited(other.Name, other.IsReady()))
                        .Select(other => other.Name)
                        .Concat(
                            MemberCidrs
                                .Routed(state)
                                .Select(member => member.Name)
                                .Where(name => IsAwaited(name, isReady: true))
                        ),
            },
        };

        // Only a running agent follows a switch. Two nodes that switched at once would each dial the other's old key.
        bool IsAwaited(string other, bool isReady) =>
            other != node
            && mesh.Nodes.TryGetValue(other, out var theirs)
            && (
                !isReady
                || !theirs.StandbyKeys.Contains(record.NextKey, StringComparison.Ordinal)
                || (theirs.NextKey.Length > 0 && string.CompareOrdinal(other, node) < 0)
            );
    }

    static bool Exists(ClusterState state, string node) =>
        state.Find<Node>(Node.KindName, "", node) is not null
        || MemberCidrs.Routed(state).Exists(member => member.Name == node);

    // 32 bytes in canonical base64. For any other text, wg would reject the change of all peers.
    [GeneratedRegex(@"\A[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=\z")]
    private static partial Regex KeyText();
}
