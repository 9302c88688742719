using Orchestrator.Model.Meta;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile;

/// <summary>The condition that says why a workload creates no more pods.</summary>
static class CreateFailure
{
    /// <param name="refusal">Null removes the condition.</param>
    public static IReadOnlyList<Condition> WithCreateFailure(
        this IReadOnlyList<Condition> conditions,
        string? refusal,
        DateTimeOffset now
    ) =>
        refusal is null
            ? [.. conditions.Where(each => each.Type != ReplicaSetConditions.ReplicaFailure)]
            : conditions.With(
                new Condition
                {
                    Type = ReplicaSetConditions.ReplicaFailure,
                    Status = ConditionStatus.True,
                    Reason = "FailedCreate",
                    Message = refusal,
                    LastTransitionTime = now,
                }
            );
}
