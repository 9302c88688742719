using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Evictions;
using Orchestrator.Reconcile.Garbage;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.Reconcile.Tests.Garbage;

/// <summary>Pods that finalizers keep in the store after their end.</summary>
public sealed class HeldPodTests
{
    static readonly Pod Running = (Pod)Given.Pod("db-0", (StatefulSet.KindName, "db")).WithFinalizers([Collector.Hold]);
    static readonly PodStatus Ended = new() { Phase = PodPhase.Succeeded };
    static readonly Node Node = new()
    {
        Metadata = new ObjectMeta { Name = "n1", Uid = "n1" },
    };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_report_of_its_removal_leaves_the_final_status_in_either_order(bool isReversed)
    {
        var state = Given.After(Given.State(Running), new([new Delete(Running.Key)]));
        var operations = PodReports.ToOperations(Stored(state), isRemoved: true, () => Ended);
        Assert.Equal([typeof(UpdateStatus), typeof(Delete)], operations.Select(each => each.GetType()));

        state = Given.After(state, new([operations[isReversed ? 1 : 0]]));

        // A status that conflicts with the deletion is merged again.
        var second = isReversed
            ? PodReports.ToOperations(Stored(state), isRemoved: true, () => Ended)
            : [operations[1]];
        state = Given.After(state, new(second));

        Assert.Equal((PodPhase.Succeeded, true), (Stored(state).Status.Phase, Stored(state).AwaitsFinalizers()));
        Assert.DoesNotContain(PodReports.ToOperations(Stored(state), isRemoved: true, () => Ended), each =>
            each is Delete
        );
    }

    [Fact]
    public void A_late_report_does_not_bring_it_back_to_life() =>
        Assert.Empty(PodReports.ToOperations(Stored(Held()), isRemoved: false, () => Running.Status));

    [Fact]
    public void Neither_a_drain_nor_a_successor_of_its_node_waits_for_it()
    {
        var stopping = Given.After(Given.State(Running), new([new Delete(Running.Key)]));
        Assert.Single(NodeDrain.Decide(stopping, "n1", Given.Now).Left);
        Assert.Single(Succession.Awaited(stopping, "n1", joined: 1));

        Assert.Empty(NodeDrain.Decide(Held(), "n1", Given.Now).Left);
        Assert.Empty(Succession.Awaited(Held(), "n1", joined: 1));
    }

    [Fact]
    public void On_a_removed_node_it_fails_once_and_is_then_left_alone()
    {
        var pod = Running.WithOwners([]);
        var cluster = new Collector(Node, pod);

        cluster.Delete(Node);
        Assert.Equal(PodPhase.Failed, Stored(cluster.State).Status.Phase);

        cluster.Release(pod);
        Assert.Equal(["n1", "db-0"], cluster.Removed);
    }

    [Fact]
    public void A_pod_that_names_a_node_which_has_not_joined_waits_for_it_for_a_while()
    {
        var state = Given.State(
            Running with
            {
                Metadata = new() { Name = "p", CreationTimestamp = Given.Now },
                Status = new(),
            }
        );
        var task = new RemovedNodePods("n1");

        var waiting = task.Reconcile(state, Given.Now, TimeSpan.Zero);

        Assert.Equal((true, Given.Now.AddSeconds(40)), (waiting.IsEmpty, waiting.NextCheck));
        Assert.IsType<Delete>(Assert.Single(task.Reconcile(state, Given.Now.AddSeconds(40), TimeSpan.Zero).Operations));
    }

    static ClusterState Held() => Given.After(Given.State(Running), new([new Delete(Running.Key, GraceSeconds: 0)]));

    static Pod Stored(ClusterState state) => Assert.IsType<Pod>(state.Find(Running.Key));
}
