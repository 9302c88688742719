using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Scheduler.Rebalancing;

namespace Orchestrator.Scheduler.Tests;

public sealed class RebalanceTests
{
    [Fact]
    public void Pods_of_a_daemonset_stay_and_a_node_that_has_no_others_is_free()
    {
        Resource[] objects = [ANode("n1"), ANode("n2"), APod("log-1", DaemonSet.KindName, "n1"), APod("log-2", DaemonSet.KindName, "n2"), APod("web-1", ReplicaSet.KindName, "n1"), APod("web-2", ReplicaSet.KindName, "n2")];
        var state = objects.Aggregate(ClusterState.Empty, (each, added) => each.With(added));
        var moves = Rebalance.Find(state, mostMoves: 10);
        var move = Assert.Single(moves.All);
        Assert.StartsWith("web", move.Pod.Name, StringComparison.Ordinal);
        Assert.Equal([move.From], moves.Freed);

        var moved = Rebalance.Find(state.With(move.Pod with { Spec = move.Pod.Spec with { NodeName = move.To } }), mostMoves: 10);
        Assert.Empty(moved.All);
        Assert.Equal(1, moved.NodesInUse);
    }

    [Theory]
    [InlineData(3, 20, "1 1 1")]
    [InlineData(7, 20, "2 2 3")]
    [InlineData(7, 1, "1 6")]
    [InlineData(1, 20, "1")]
    public void Replicas_are_spread_evenly_within_the_limit_and_then_stay(int replicas, int maxMoves, string counts)
    {
        var state = OnOneNode(replicas, spec => spec);

        foreach (var move in ReplicaSpread.Find(state, maxMoves, false).Moves) state = state.With(move.Pod with { Spec = move.Pod.Spec with { NodeName = move.To } });

        Assert.Equal(counts, string.Join(' ', state.All<Pod>(Pod.KindName).CountBy(pod => pod.Spec.NodeName!).Select(each => each.Value).Order()));
        Assert.Equal(maxMoves == 1, ReplicaSpread.Find(state, maxMoves, false).Moves.Count > 0);
    }

    [Theory]
    [InlineData("emptyDir", 2)]
    [InlineData("ReadWriteOnce", 0)]
    [InlineData("no node", 0)]
    public void What_is_not_spread_is_named_with_the_reason(string reason, int movesWithoutEmptyDirs)
    {
        var state = OnOneNode(3, spec => reason switch
        {
            "emptyDir" => spec with { Volumes = [new Volume { Name = "v", EmptyDir = new() }] },
            "ReadWriteOnce" => spec with { Volumes = [new Volume { Name = "v", PersistentVolumeClaim = new() { ClaimName = "c" } }] },
            _ => spec with { NodeSelector = new Dictionary<string, string> { ["disk"] = "ssd" } },
        });

        var (moves, skipped) = ReplicaSpread.Find(state, 20, false);

        Assert.Empty(moves);
        Assert.Contains(reason, Assert.Single(skipped), StringComparison.Ordinal);
        Assert.Equal(movesWithoutEmptyDirs, ReplicaSpread.Find(state, 20, true).Moves.Count);
    }

    static ClusterState OnOneNode(int replicas, Func<PodSpec, PodSpec> change)
    {
        var set = new ReplicaSet { Metadata = new ObjectMeta { Name = ReplicaSet.KindName, Namespace = "default", Uid = ReplicaSet.KindName } };
        var pods = Enumerable.Range(0, replicas).Select(index => APod($"web-{index}", ReplicaSet.KindName, "n1"));
        Resource[] objects = [ANode("n1"), ANode("n2"), ANode("n3"), set, .. pods.Select(pod => pod with { Spec = change(pod.Spec) })];
        return objects.Aggregate(ClusterState.Empty, (each, added) => each.With(added));
    }

    static Node ANode(string name) => new()
    {
        Metadata = new ObjectMeta { Name = name, Uid = name },
        Status = new NodeStatus { Allocatable = AnyCluster.Amounts(4000, 8, 110), Conditions = [new Condition { Type = NodeConditions.Ready, Status = ConditionStatus.True }] },
    };

    static Pod APod(string name, string owner, string node) => new()
    {
        Metadata = new ObjectMeta { Name = name, Namespace = "default", Uid = name, OwnerReferences = [new OwnerReference { ApiVersion = "apps/v1", Kind = owner, Name = owner, Uid = owner, Controller = true }] },
        Spec = new PodSpec { NodeName = node, Containers = [AnyCluster.AContainer("main", 500, 1, 0, 0)] },
        Status = new PodStatus { Phase = PodPhase.Running, Conditions = [new Condition { Type = PodConditions.Ready, Status = ConditionStatus.True }] },
    };
}
