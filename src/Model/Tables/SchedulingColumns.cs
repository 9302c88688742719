using System.Globalization;
using Orchestrator.Model.Scheduling;

namespace Orchestrator.Model.Tables;

/// <summary>What a list shows of disruption budgets, priority classes and quotas.</summary>
static class SchedulingColumns
{
    public static readonly IReadOnlyList<Column> Budget =
    [
        new("MIN AVAILABLE", static (resource, _) => ((PodDisruptionBudget)resource).Spec.MinAvailable?.ToString() ?? "N/A"),
        new("MAX UNAVAILABLE", static (resource, _) => ((PodDisruptionBudget)resource).Spec.MaxUnavailable?.ToString() ?? "N/A"),
        new("ALLOWED DISRUPTIONS", static (resource, _) =>
            ((PodDisruptionBudget)resource).Status.DisruptionsAllowed?.ToString(CultureInfo.InvariantCulture) ?? "N/A"),
    ];

    public static readonly IReadOnlyList<Column> Priority =
    [
        new("VALUE", static (resource, _) => ((PriorityClass)resource).Value.ToString(CultureInfo.InvariantCulture)),
        new("GLOBAL-DEFAULT", static (resource, _) => ((PriorityClass)resource).GlobalDefault ? "true" : "false"),
    ];

    public static readonly Column Preemption = new("PREEMPTIONPOLICY", static (resource, _) => (((PriorityClass)resource).PreemptionPolicy ?? PreemptionPolicy.PreemptLowerPriority).ToString());

    public static readonly IReadOnlyList<Column> Quota =
    [
        new("REQUEST", static (resource, _) => Hard((ResourceQuota)resource, limits: false)),
        new("LIMIT", static (resource, _) => Hard((ResourceQuota)resource, limits: true)),
    ];

    static string Hard(ResourceQuota quota, bool limits) => string.Join(", ", quota.Spec.Hard
        .Where(each => each.Key.StartsWith("limits.", StringComparison.Ordinal) == limits).OrderBy(each => each.Key, StringComparer.Ordinal)
        .Select(each => quota.Status.Used.TryGetValue(each.Key, out var used)
            ? $"{each.Key}: {used}/{each.Value}"
            : $"{each.Key}: {each.Value}"));
}
