using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;

namespace Orchestrator.Model.Nodes;

/// <summary>
/// The taints that Kubernetes clients see on a silent node. They follow from its Ready condition and are never stored,
/// because a 0.2 leader would not remove them when the node returns.
/// </summary>
public static class UnreachableTaints
{
    public static IEnumerable<Taint> Of(Node node) =>
        node.Status.Conditions.Find(NodeConditions.Ready) is { Status: ConditionStatus.Unknown } ready
            ? from effect in (TaintEffect[])[TaintEffect.NoSchedule, TaintEffect.NoExecute]
            where effect == TaintEffect.NoSchedule || ready.Reason != NodeConditions.EvictionPaused
            where !IsStored(node, effect)
            select NodeConditions.Unreachable with
            {
                Effect = effect,
                TimeAdded = ready.LastTransitionTime,
            }
            : [];

    /// <summary>Drops those that a client has read and sends back, as <c>kubectl taint</c> does.</summary>
    public static Node Without(Node wanted, Node live)
    {
        var kept = wanted
            .Spec.Taints.Where(each =>
                each.Key != NodeConditions.Unreachable.Key || each.TimeAdded is null || IsStored(live, each.Effect)
            )
            .ToList();
        return kept.Count == wanted.Spec.Taints.Count
            ? wanted
            : wanted with
            {
                Spec = wanted.Spec with { Taints = kept },
            };
    }

    static bool IsStored(Node node, TaintEffect effect) =>
        node.Spec.Taints.Any(each => each.Key == NodeConditions.Unreachable.Key && each.Effect == effect);
}
