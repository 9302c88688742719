using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Evictions;

/// <summary>
/// Lets the pods go that are asked to leave, as soon as nobody misses them: a ReplicaSet's pod when the set has all that it should without it, any other as soon as the disruption budgets allow
/// it. One decision for the whole cluster at a time, so that two never spend the same budget.
/// </summary>
public static class EvictionReconciler
{
    /// <summary>Budgets and readiness change in many ways; whoever waits is looked at again this soon.</summary>
    static readonly TimeSpan Again = TimeSpan.FromSeconds(1);

    public static Plan Reconcile(ClusterState state, DateTimeOffset now)
    {
        var budgets = Budgets.Of(state);
        var spare = new Dictionary<string, int>(StringComparer.Ordinal);
        var operations = new List<Operation>();
        var because = new List<string>();
        var waits = false;
        foreach (var pod in Eviction.Asked(state).OrderBy(pod => pod.IsReady()).ThenBy(pod => pod.Metadata.Annotations[Eviction.Annotation], StringComparer.Ordinal).ThenBy(pod => pod.Key))
        {
            if (!MayGo(state, pod, budgets, spare, now))
            {
                waits = true;
                continue;
            }

            budgets.Spend(pod);
            operations.Add(new Delete(pod.Key, pod.Metadata.Uid));
            because.Add($"{pod.Name} leaves {pod.Spec.NodeName}");
        }

        return operations.Count == 0 && !waits ? Plan.Nothing : new Plan(operations, string.Join("; ", because), waits ? now + Again : null);
    }

    /// <param name="spare">How many pods each set can still do without.</param>
    static bool MayGo(ClusterState state, Pod pod, Budgets budgets, Dictionary<string, int> spare, DateTimeOffset now)
    {
        if (pod.Metadata.Controller() is not { } owner || ReplicaOwner.Controlling(state, pod) is not { } set)
            return budgets.Allow([pod]);
        var serves = pod.IsAvailable(set.Spec.MinReadySeconds, now);
        if (!spare.TryGetValue(owner.Uid, out var left))
        {
            left = spare[owner.Uid] = state.ControlledBy<Pod>(Pod.KindName, set.Resource).Count(each => !each.IsTerminal() && each.IsAvailable(set.Spec.MinReadySeconds, now)) - (set.Spec.Replicas ?? 1);
        }

        if (serves) left--;

        // What a set has too many of goes whatever the budgets say, as when it is scaled in.
        if (left < 0 && ((serves && Replacement.ComesFirst(state, set, pod) && !MayBeMissed()) || !budgets.Allow([pod]))) return false;
        spare[owner.Uid] = left;
        return true;

        // With one replica a node there is no place for another. Only a budget says that fewer will do, and the last one stays whatever it says.
        bool MayBeMissed() => budgets.Cover(pod) && left + (set.Spec.Replicas ?? 1) > 0 && Replacement.FindsNoNode(state, set.Resource);
    }
}
