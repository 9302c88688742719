using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile;

/// <summary>Combines the plans for many objects into one command of bounded size.</summary>
static class PlanBatch
{
    /// <summary>A revision keeps all its objects as they were.</summary>
    const int MaxPlans = 250;

    /// <summary>An update carries its whole object. One more of the largest still fits into a command.</summary>
    const int MaxUpdateBytes = 4 << 20;

    /// <summary>As many as fit. If some may be left, the next check is now.</summary>
    public static Plan Combine(IEnumerable<Plan> plans, DateTimeOffset now)
    {
        List<Operation> operations = [];
        List<string> because = [];
        DateTimeOffset? next = null;
        var bytes = 0;
        foreach (var plan in plans)
        {
            if (next is null || plan.NextCheck < next)
                next = plan.NextCheck;
            if (plan.IsEmpty)
                continue;
            operations.AddRange(plan.Operations);
            because.Add(plan.Because);
            bytes += plan.Operations.OfType<Update>().Sum(update => ModelJson.Encode(update.Resource).Length);
            if (because.Count < MaxPlans && bytes < MaxUpdateBytes)
                continue;
            next = now;
            break;
        }

        return operations.Count == 0 && next is null ? Plan.Nothing : new(operations, string.Join("; ", because), next);
    }
}
