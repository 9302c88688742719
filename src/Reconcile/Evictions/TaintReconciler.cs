using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Evictions;

/// <summary>
/// Asks the pods to leave that don't tolerate a NoExecute taint of their node, or no longer. They go as from a node that is drained, also those without an owner; those of a DaemonSet are its own
/// reconciler's. Source: Kubernetes, "Taints and Tolerations".
/// </summary>
public static class TaintReconciler
{
    /// <summary>Pods asked in one step, so that one command stays small.</summary>
    const int BatchSize = 250;

    public static Plan Reconcile(ClusterState state, DateTimeOffset now, TimeRebase? rebase = null)
    {
        var expelling = state.All<Node>(Node.KindName).Where(Expels).ToDictionary(node => node.Name, StringComparer.Ordinal);
        List<Operation> operations = [.. expelling.Values.Where(node => node.Spec.Taints.Any(taint => IsUndated(taint, now))).Select(node => new Update(Dated(node, now)))];
        List<string> because = [];
        DateTimeOffset? next = null;
        foreach (var pod in expelling.Keys.SelectMany(state.PodsOn).Where(MayBeAsked).OrderBy(pod => pod.Key))
        {
            var end = expelling[pod.Spec.NodeName!].Spec.Taints.Where(Expels).Select(taint => Tolerance.EndOf(pod, taint, rebase.Apply(taint.TimeAdded ?? now))).Min(); // it is on one of them
            if (end > now && !(next < end)) next = end;
            if (!(end <= now)) continue;
            operations.Add(new Update(Eviction.Ask(pod, now)));
            because.Add($"{pod.Name} does not tolerate {pod.Spec.NodeName}'s taint");
            if (because.Count < BatchSize) continue;
            next = now;
            break;
        }

        return operations.Count == 0 && next is null ? Plan.Nothing : new Plan(operations, string.Join("; ", because), next);
    }

    /// <summary>Whether a node sends pods away that run on it.</summary>
    public static bool Expels(Node node) => node.Spec.Taints.Any(Expels);

    static bool Expels(Taint taint) => taint.Effect == TaintEffect.NoExecute;

    static bool MayBeAsked(Pod pod) => !pod.IsTerminal() && !pod.IsBeingDeleted() && !Eviction.IsAsked(pod) && pod.Metadata.Controller()?.Kind != DaemonSet.KindName;

    static bool IsUndated(Taint taint, DateTimeOffset now) => Expels(taint) && (taint.TimeAdded is null || StoredTimes.IsFuture(taint.TimeAdded, now));

    static Node Dated(Node node, DateTimeOffset now) => node with
    {
        Spec = node.Spec with { Taints = [.. node.Spec.Taints.Select(taint => IsUndated(taint, now) ? taint with { TimeAdded = now } : taint)] },
    };
}
