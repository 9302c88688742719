using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Nodes;

/// <summary>Repairs nodes' conditions that are dated in the future, which would hold up self-tests, alerts and failover.</summary>
static class NodeDates
{
    const int BatchSize = 50;

    /// <returns>Null if there is nothing to repair.</returns>
    public static Plan? Repair(ClusterState state, DateTimeOffset now)
    {
        List<Operation> repairs =
        [
            .. state
                .All<Node>(Node.KindName)
                .Where(node => node.Status.Conditions.Any(IsFuture))
                .Take(BatchSize)
                .Select(node => new UpdateStatus(
                    node with
                    {
                        Status = node.Status with { Conditions = [.. node.Status.Conditions.Select(Repaired)] },
                    }
                )),
        ];
        return repairs.Count == 0 ? null : new(repairs, "conditions of nodes were dated in the future", now);

        bool IsFuture(Condition each) =>
            StoredTimes.IsFuture(each.LastTransitionTime, now) || StoredTimes.IsFuture(each.LastUpdateTime, now);

        Condition Repaired(Condition each) =>
            each with
            {
                LastTransitionTime = StoredTimes.Repair(each.LastTransitionTime, now),
                LastUpdateTime = StoredTimes.Repair(each.LastUpdateTime, now),
            };
    }
}
