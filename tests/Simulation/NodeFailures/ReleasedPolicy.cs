using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Evictions;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.Simulation.NodeFailures;

/// <summary>The rules of 0.2 for a node that is cut off, to show that the invariants can fail: it evicts when the lease ends.</summary>
static class ReleasedPolicy
{
    public static Plan Judge(ClusterState state, Node node, LeaseObservation lease, DateTimeOffset now)
    {
        if (!lease.Expired || NodeHealth.IsSilent(node))
            return lease.Expired ? Plan.Nothing : NodeHealth.Judge(state, node, lease, now);
        var lost = new Condition
        {
            Type = NodeConditions.Ready,
            Status = ConditionStatus.Unknown,
            Reason = "NodeLost",
            LastTransitionTime = now,
        };
        List<Operation> operations =
        [
            new UpdateStatus(node with { Status = node.Status with { Conditions = [lost] } }),
        ];
        foreach (var pod in state.PodsOn(node.Name))
        {
            var conditions = pod.Status.Conditions.With(
                lost with
                {
                    Type = PodConditions.Ready,
                    Status = ConditionStatus.False,
                }
            );
            operations.Add(new UpdateStatus(pod with { Status = pod.Status with { Conditions = conditions } }));
            if (!Fencing.WaitsForOperator(node, pod) && Tolerance.EndOf(pod, NodeConditions.Unreachable, now) <= now)
                operations.Add(new Delete(pod.Key, pod.Metadata.Uid));
        }

        return new(operations);
    }
}
