using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>Pauses evictions while the fault may be the control plane's own. It shows in each silent node's Ready condition.</summary>
public static class EvictionBrake
{
    /// <summary>Agents reconnect one by one; the first must not release the brake for the others.</summary>
    static readonly TimeSpan ReconnectTime = ClusterTiming.MaxSessionSilence * 1.5;

    public static bool IsEngaged(Node node) =>
        node.Status.Conditions.Find(NodeConditions.Ready)?.Reason == NodeConditions.EvictionPaused;

    /// <summary>Whether the pod was ready when its node went silent, and probably still serves.</summary>
    internal static bool PresumesReady(ClusterState state, Pod pod) =>
        NodeHealth.WasReady(pod) && NodeFailurePolicy.NodeOf(state, pod) is { } node && IsEngaged(node);

    /// <summary>Why nothing is evicted from this silent node; null if the brake is off.</summary>
    /// <param name="overdue">Nodes whose leases are about to expire too.</param>
    internal static string? Reason(
        ClusterState state,
        Node silent,
        IReadOnlyCollection<string> overdue,
        DateTimeOffset now
    )
    {
        if (NodeFailurePolicy.IsOutOfService(silent))
            return null;
        var nodes = state.All<Node>(Node.KindName).Where(node => !NodeFailurePolicy.IsOutOfService(node)).ToList();
        var heard = nodes.FindAll(node =>
            node.Name != silent.Name && !NodeHealth.IsSilent(node) && !overdue.Contains(node.Name)
        );
        if (heard.Count * 2 < nodes.Count)
            return "most nodes are silent";

        // A leader of several servers has a quorum, and so knows that it is not alone.
        if (
            state.Records(ClusterVersion.RecordPrefix).ToList() is [var only]
            && heard.TrueForAll(node => ClusterVersion.RecordPrefix + node.Name == only.Name)
        )
            return "the only server hears no other machine, and may itself be cut off";
        return
            IsEngaged(silent)
            && heard.Exists(node => ChangedAt(node) > ChangedAt(silent) && now - ChangedAt(node) < ReconnectTime)
            ? "other nodes have only just returned"
            : null;
    }

    static DateTimeOffset? ChangedAt(Node node) =>
        node.Status.Conditions.Find(NodeConditions.Ready)?.LastTransitionTime;
}
