using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Model.Scheduling;

/// <summary>How many pods of each disruption budget may still be taken down.</summary>
public sealed class Budgets
{
    readonly List<(PodDisruptionBudget Budget, int Left)> _budgets = [];

    public static Budgets Of(ClusterState state)
    {
        var budgets = new Budgets();
        foreach (var budget in state.All<PodDisruptionBudget>(PodDisruptionBudget.KindName))
        {
            var (_, healthy, desired) = Count(state, budget);
            budgets._budgets.Add((budget, healthy - desired));
        }

        return budgets;
    }

    /// <summary>How many pods of a budget there should be, are ready and stay, and must be so.</summary>
    public static (int Expected, int Healthy, int Desired) Count(ClusterState state, PodDisruptionBudget budget)
    {
        var pods = state.In<Pod>(Pod.KindName, budget.Namespace)
            .Where(pod => !pod.IsTerminal() && budget.Covers(pod)).ToList();
        var expected = budget.Spec.MinAvailable is { Text: null } ? pods.Count : Expected(state, pods);
        var healthy = pods.Count(pod =>
            pod.IsReady() && !pod.IsBeingDeleted() && budget.Status.DisruptedPods?.ContainsKey(pod.Name) != true);
        return (expected, healthy, UncountableOwner(state, budget) is null ? budget.DesiredHealthy(expected) : Math.Max(expected, healthy));
    }

    /// <summary>
    /// A custom owner without a scale subresource, where the budget is relative to the replicas. Its missing pods can't be counted, so none may go, as upstream.
    /// </summary>
    public static ResourceKey? UncountableOwner(ClusterState state, PodDisruptionBudget budget) =>
        budget.Spec is { MaxUnavailable: null, MinAvailable: null or { Text: null } } ? null
        : state.In<Pod>(Pod.KindName, budget.Namespace).Where(pod => !pod.IsTerminal() && budget.Covers(pod) && pod.Metadata.Controller()?.IsCustom() == true)
            .Select(pod => KeeperOf(state, pod)).Distinct().FirstOrDefault(key => key is { } owner && Scale.Of(state, owner) is null);

    /// <summary>
    /// Whether these pods may go together. One that runs and is not ready costs nothing, but stays while others are missing, too: it may be about to serve. Source: Kubernetes,
    /// unhealthyPodEvictionPolicy.
    /// </summary>
    public bool Allow(IReadOnlyCollection<Pod> pods)
    {
        foreach (var (budget, left) in _budgets)
            if (left < pods.Count && pods.Any(pod => Keeps(budget, pod)) && pods.Count(pod => budget.Covers(pod) && pod.IsReady()) > left) return false;
        return true;
    }

    /// <summary>Whether any budget says how many of such pods may be missing.</summary>
    public bool Cover(Pod pod) => _budgets.Exists(each => each.Budget.Covers(pod));

    public void Spend(Pod pod)
    {
        for (var i = 0; i < _budgets.Count; i++)
            if (_budgets[i].Budget.Covers(pod) && pod.IsReady()) _budgets[i] = (_budgets[i].Budget, _budgets[i].Left - 1);
    }

    /// <summary>How many there should be: what their controllers are to keep, however many of those are missing or doubled at the moment. Source: Kubernetes, pkg/controller/disruption.</summary>
    static int Expected(ClusterState state, IReadOnlyList<Pod> pods) =>
        pods.GroupBy(pod => KeeperOf(state, pod)).Sum(kept => kept.Key is { } keeper && Scale.Of(state, keeper) is { } scale ? scale.Replicas : kept.Count());

    /// <summary>Whose number of pods counts: of a Deployment its own, as its ReplicaSets have more together while it is rolled out.</summary>
    static ResourceKey? KeeperOf(ClusterState state, Pod pod)
    {
        if (pod.Metadata.Controller() is not { } owner) return null;
        var key = new ResourceKey(Kinds.StorageName(owner.ApiVersion, owner.Kind), pod.Namespace, owner.Name);
        if (owner.IsCustom()) return state.Find(key) is null && state.Find(key with { Namespace = "" }) is { } global ? global.Key : key;
        return state.Find(key)?.Metadata.Controller() is { Kind: Deployment.KindName } above ? new ResourceKey(above.Kind, pod.Namespace, above.Name) : key;
    }

    static bool Keeps(PodDisruptionBudget budget, Pod pod) => (pod.IsReady() || (pod.Status.Phase == PodPhase.Running && budget.Spec.UnhealthyPodEvictionPolicy != UnhealthyPodEvictionPolicy.AlwaysAllow)) && budget.Covers(pod);
}
