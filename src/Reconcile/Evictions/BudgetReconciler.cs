using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Evictions;

/// <summary>Keeps a PodDisruptionBudget's status. Evictions count for themselves, and do not wait for it.</summary>
static class BudgetReconciler
{
    /// <summary>A pod in disruptedPods that is not deleted by then counts as healthy again, as upstream.</summary>
    static readonly TimeSpan DisruptionTimeout = TimeSpan.FromMinutes(2);

    public static Plan Reconcile(ClusterState state, string @namespace, string name, DateTimeOffset now)
    {
        if (state.Find<PodDisruptionBudget>(PodDisruptionBudget.KindName, @namespace, name) is not { } budget)
            return Plan.Nothing;
        var disrupted = (budget.Status.DisruptedPods ?? new Dictionary<string, DateTimeOffset>())
            .Where(each => now - each.Value < DisruptionTimeout && each.Value - now < DisruptionTimeout)
            .Where(each =>
                state.Find<Pod>(Pod.KindName, @namespace, each.Key) is { } pod
                && !pod.IsBeingDeleted()
                && budget.Covers(pod)
            )
            .ToDictionary();
        var status = new PodDisruptionBudgetStatus { DisruptedPods = disrupted };
        var (expected, healthy, desired) = Budgets.Count(state, budget with { Status = status });
        var allowed = expected == 0 ? 0 : Math.Max(0, healthy - Math.Max(0, desired));
        status = status with
        {
            ObservedGeneration = budget.Metadata.Generation,
            DisruptionsAllowed = allowed,
            CurrentHealthy = healthy,
            DesiredHealthy = Math.Max(0, desired),
            ExpectedPods = expected,
            Conditions = budget.Status.Conditions.With(
                Allowance(budget, allowed > 0, Budgets.UncountableOwner(state, budget), now)
            ),
        };
        return new Plan(
            ModelJson.Same(status, budget.Status) ? [] : [new UpdateStatus(budget with { Status = status })],
            NextCheck: disrupted.Count == 0 ? null : disrupted.Values.Min() + DisruptionTimeout
        );
    }

    /// <summary>The budgets whose numbers a change may have altered.</summary>
    public static IEnumerable<PodDisruptionBudget> Concerned(Change change, ClusterState state) =>
        (change.After ?? change.Before) switch
        {
            _ when !state.Objects.ContainsKey(PodDisruptionBudget.KindName) => [],
            PodDisruptionBudget budget => [budget],
            Pod pod => In(state, pod).Where(each => each.Covers(pod) || (change.Before is Pod was && each.Covers(was))),
            Unstructured custom
                when change.Before?.Metadata.Generation != change.After?.Metadata.Generation
                    && (change.After is null || Scale.Of(state, custom.Key) is not null) => In(state, custom),
            { } workload
                when Scale.Of(change.Before)?.Replicas != Scale.Of(change.After)?.Replicas
                    || (
                        workload is ReplicaSet
                        && change.Before?.Metadata.Controller()?.Uid != workload.Metadata.Controller()?.Uid
                    ) => In(state, workload),
            _ => [],
        };

    static IEnumerable<PodDisruptionBudget> In(ClusterState state, Resource neighbor) =>
        state.In<PodDisruptionBudget>(PodDisruptionBudget.KindName, neighbor.Namespace);

    static Condition Allowance(
        PodDisruptionBudget budget,
        bool isAllowed,
        ResourceKey? uncountable,
        DateTimeOffset now
    ) =>
        new()
        {
            Type = PodDisruptionBudgetStatus.DisruptionAllowed,
            Status = isAllowed ? ConditionStatus.True : ConditionStatus.False,
            Reason =
                isAllowed ? "SufficientPods"
                : uncountable is null ? "InsufficientPods"
                : "SyncFailed",
            Message = uncountable is null
                ? null
                : $"{uncountable} has no scale subresource; set minAvailable to a number",
            LastTransitionTime = now,
            OtherFields = JsonFields.Build(json =>
                json.WriteNumber("observedGeneration", budget.Metadata.Generation ?? 1)
            ),
        };
}
