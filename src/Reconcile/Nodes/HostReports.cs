using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>Sets and clears <see cref="HostConditions"/>. Each function returns the same node if nothing changes.</summary>
public static class HostReports
{
    /// <summary>A clone counts as gone so long after its last recorded attempt.</summary>
    static readonly TimeSpan CloneExpiry = TimeSpan.FromMinutes(1);

    /// <summary>Failed probes of a node that has just returned may be from while it was away.</summary>
    static readonly TimeSpan ProbeDelay = TimeSpan.FromSeconds(15);

    const int MaxNames = 5;

    public static Node AfterHeartbeat(
        ClusterState state,
        Node node,
        IEnumerable<(string Name, bool Tunnelled)> unreachable,
        bool isShuttingDown,
        DateTimeOffset now
    )
    {
        if (!HasClone(node, now))
            node = With(node, HostConditions.DuplicateIdentity, null, now);
        node = With(node, HostConditions.AddressLost, null, now);
        node = With(node, HostConditions.ShuttingDown, isShuttingDown ? ShutdownMessage(node) : null, now);
        var problems = unreachable
            .Where(peer =>
                state.Find<Node>(Node.KindName, "", peer.Name)?.Status.Conditions.Find(NodeConditions.Ready)
                    is { Status: ConditionStatus.True } ready
                && now - ready.LastTransitionTime >= ProbeDelay
            )
            .GroupBy(peer => peer.Tunnelled, peer => peer.Name)
            .OrderBy(peers => peers.Key)
            .Select(peers => $"its pods can't reach those of {Names([.. peers])}; {Remedy(node, peers.Key)}")
            .ToList();
        return With(node, HostConditions.PeersUnreachable, problems is [] ? null : string.Join(". ", problems), now);
    }

    /// <summary>Only for the session that said so: a 0.2 server, which may hold the next one, clears no condition.</summary>
    public static bool IsShuttingDown(Node node) =>
        node.Status.Conditions.Find(HostConditions.ShuttingDown) is { } said && said.Message == ShutdownMessage(node);

    public static Node WithFailedLoops(Node node, IReadOnlyList<string> failures, DateTimeOffset now) =>
        With(
            node,
            HostConditions.AgentLoopFailed,
            failures is []
                ? null
                : $"its agent is restarting failed loops ({string.Join("; ", failures.Take(MaxNames))}); see its log",
            now
        );

    /// <summary>Sets or removes <see cref="PodEncryption.Label"/> too.</summary>
    public static Node WithEncryption(Node node, bool encrypts, string? problem, DateTimeOffset now)
    {
        node = With(node, HostConditions.PodEncryptionFailed, problem, now);
        if (node.Metadata.Labels.GetValueOrDefault(PodEncryption.Label) == (encrypts ? PodEncryption.WireGuard : null))
            return node;
        var labels = node.Metadata.Labels.Where(each => each.Key != PodEncryption.Label).ToDictionary();
        if (encrypts)
            labels[PodEncryption.Label] = PodEncryption.WireGuard;
        return node with { Metadata = node.Metadata with { Labels = labels } };
    }

    public static bool HasClone(Node node, DateTimeOffset now) => CloneAge(node, now) < CloneExpiry;

    /// <summary>A clone retries every second, and only some of its attempts are written.</summary>
    public static Node WithClone(Node node, string address, DateTimeOffset now) =>
        CloneAge(node, now) < CloneExpiry / 3
            ? node
            : Set(node, HostConditions.DuplicateIdentity, CloneMessage(node, address), now);

    public static string CloneMessage(Node node, string address) =>
        $"the machine at {address} has a copy of the identity of {node.Name} at {node.Status.InternalIp()}, and is "
        + "rejected; run `orchd reset` on the copy, and join it under another name; that deletes its volumes";

    public static Node WithLostAddress(Node node, DateTimeOffset now) =>
        With(node, HostConditions.AddressLost, LostAddressMessage(node), now);

    public static string LostAddressMessage(Node node) =>
        $"the machine no longer has the address {node.Status.InternalIp()}; give it back, or restart orchd there "
        + "with the new one as --advertise";

    static string ShutdownMessage(Node node) => $"the machine began to shut down in session {node.Status.SessionEpoch}";

    static TimeSpan? CloneAge(Node node, DateTimeOffset now) =>
        now - node.Status.Conditions.Find(HostConditions.DuplicateIdentity)?.LastUpdateTime;

    static string Remedy(Node node, bool isTunnelled) =>
        node.Metadata.Labels.ContainsKey(PodEncryption.Label)
            ? $"the WireGuard tunnel is down: open UDP port {PodEncryption.Port} on each node that is not behind NAT"
        : isTunnelled ? "open UDP port 4789 (VXLAN) between these nodes"
        : "let pod addresses pass between these nodes, or use --vxlan-mode always and open UDP port 4789";

    public static string Names(IReadOnlyCollection<string> names) =>
        string.Join(", ", names.Order(StringComparer.Ordinal).Take(MaxNames))
        + (names.Count > MaxNames ? " and others" : "");

    /// <param name="message">Null removes the condition.</param>
    internal static Node With(Node node, string type, string? message, DateTimeOffset now) =>
        node.Status.Conditions.Find(type)?.Message == message ? node
        : message is null ? WithAll(node, [.. node.Status.Conditions.Where(each => each.Type != type)])
        : Set(node, type, message, now);

    static Node Set(Node node, string type, string message, DateTimeOffset now)
    {
        Condition condition = new()
        {
            Type = type,
            Status = ConditionStatus.True,
            Reason = type,
            Message = message,
            LastUpdateTime = now,
            LastTransitionTime = now,
        };
        return WithAll(node, node.Status.Conditions.With(condition));
    }

    static Node WithAll(Node node, IReadOnlyList<Condition> conditions) =>
        node with
        {
            Status = node.Status with { Conditions = conditions },
        };
}
