using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Builds;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;

namespace Orchestrator.ControlPlane.Tests;

public sealed class BuildNodesTests
{
    [Fact]
    public void A_build_returns_to_its_cache_and_avoids_nodes_that_take_no_pods()
    {
        Node[] nodes =
        [
            Ready("a"),
            Ready("b"),
            Ready("c"),
            Ready("cordoned") with
            {
                Spec = new() { Unschedulable = true },
            },
            Ready("tainted") with
            {
                Spec = new() { Taints = [new Taint { Key = "gpu", Effect = TaintEffect.NoSchedule }] },
            },
            Ready("down") with
            {
                Status = new(),
            },
        ];
        var order = BuildNodes.InOrder(nodes, new BuildStart { User = "u", PreferredNode = "cordoned" });
        Assert.Equal(["a", "b", "c"], order.Order(StringComparer.Ordinal));
        Assert.Equal(order, BuildNodes.InOrder(Enumerable.Reverse(nodes), new BuildStart { User = "u" }));
        Assert.Equal(order[2], BuildNodes.InOrder(nodes, new BuildStart { User = "u", PreferredNode = order[2] })[0]);
    }

    static Node Ready(string name) =>
        new()
        {
            Metadata = new ObjectMeta { Name = name },
            Status = new()
            {
                Conditions = [new Condition { Type = NodeConditions.Ready, Status = ConditionStatus.True }],
            },
        };
}
