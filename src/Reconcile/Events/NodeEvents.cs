using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;

namespace Orchestrator.Reconcile.Events;

static class NodeEvents
{
    public const string NodeController = "node-controller";
    public const string Kubelet = "kubelet";

    public static IEnumerable<Occurrence> Of(Node? before, Node node)
    {
        if (before is null)
            yield return Occurrence.Normal(
                node,
                NodeController,
                "RegisteredNode",
                $"Node {node.Name} joined the cluster"
            );
        if (node.IsReady() && before?.IsReady() != true)
            yield return Status("NodeReady");
        if (!node.IsReady() && before?.IsReady() == true)
            yield return Status("NodeNotReady") with
            {
                Component = NodeController,
                Host = null,
            };
        if (before is not null && before.Spec.Unschedulable != node.Spec.Unschedulable)
            yield return Status(node.Spec.Unschedulable ? "NodeNotSchedulable" : "NodeSchedulable");
        foreach (var type in NodeConditions.Pressures)
        {
            var changed = node.Status.Conditions.IsTrue(type) != (before?.Status.Conditions.IsTrue(type) == true);
            if (changed && node.Status.Conditions.Find(type)?.Reason is { } reason)
                yield return Status(reason);
        }

        Occurrence Status(string reason) =>
            Occurrence.Normal(node, Kubelet, reason, $"Node {node.Name} status is now: {reason}") with
            {
                Host = node.Name,
            };
    }
}
