using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.DaemonSets;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.Reconcile.Tests.Nodes;

/// <summary>What becomes of a lost node's pods.</summary>
public sealed class NodeHealthTests
{
    const int Fence = 7;

    static readonly LeaseObservation Awaited = new(1, Expired: true, IsAwaited: true);

    static readonly Toleration Unreachable = new() { Key = "node.kubernetes.io/unreachable", Operator = TolerationOperator.Exists, Effect = TaintEffect.NoExecute };

    [Fact]
    public void Pods_leave_at_once_that_say_nothing_of_it_or_tolerate_something_else()
    {
        Assert.True(Leaves(after: 0));
        Assert.True(Leaves(after: 0, Unreachable with { Key = "maintenance" }));
        Assert.True(Leaves(after: 0, Unreachable with { Effect = TaintEffect.NoSchedule }));
    }

    [Theory]
    [InlineData(30L, 29, false)]
    [InlineData(30L, 30, true)]
    [InlineData(0L, 0, true)]
    [InlineData(-5L, 0, true)]
    [InlineData(long.MaxValue, 1_000_000, false)]
    [InlineData(null, 1_000_000, false)]
    public void A_pod_that_tolerates_it_stays_for_as_long(long? seconds, int after, bool leaves) =>
        Assert.Equal(leaves, Leaves(after, Unreachable with { TolerationSeconds = seconds }));

    [Fact]
    public void One_that_leaves_is_not_ready_either_so_that_no_service_falls_back_on_it()
    {
        var left = Judged(Given.State(Lost(), Pod()), expired: true);
        Assert.True(Only(left).IsBeingDeleted());
        Assert.False(Only(left).IsReady());
        Assert.False(Only(Judged(left, expired: false)).IsReady());
    }

    [Fact]
    public void A_daemon_stays_whatever_its_template_says()
    {
        DaemonSet set = new()
        {
            Metadata = new ObjectMeta { Name = "logs", Namespace = "default", Uid = "logs" },
            Spec = new DaemonSetSpec { Template = new PodTemplate { Spec = new PodSpec { Tolerations = [Unreachable with { TolerationSeconds = 5 }], Containers = [new Container { Name = "main", Image = "main" }] } } },
        };
        var made = DaemonSetReconciler.Reconcile(Given.State(Lost(), set), set, Given.Now, new Ids(1)).Operations.OfType<Create>().Select(create => create.Resource).OfType<Pod>().Single();
        Assert.False(Leaves(after: 1_000_000, [.. made.Spec.Tolerations]));
    }

    [Fact]
    public void One_that_stays_serves_nobody_until_the_node_is_back()
    {
        var state = Judged(Given.State(Lost(), Pod(Unreachable)), expired: true);
        Assert.False(Only(state).IsReady());
        Assert.Empty(NodeHealth.Judge(state, Only(state, "n1"), new LeaseObservation(1, Expired: true), Given.Now).Operations); // said once

        state = Judged(state, expired: false);
        Assert.True(Only(state).IsReady());
        Assert.Equal("web", Only(state).Metadata.Uid);
    }

    [Fact]
    public void What_was_not_ready_before_is_not_ready_after_it()
    {
        var crashing = Given.Pod("web", readySince: null) with { Spec = Pod(Unreachable).Spec };
        Assert.False(Only(Judged(Judged(Given.State(Lost(), crashing), expired: true), expired: false)).IsReady());
    }

    [Fact]
    public void The_pods_of_a_node_whose_agent_is_awaited_serve_on_until_it_no_longer_is()
    {
        var state = Judged(Living(Pod()), Awaited);
        Assert.False(Only(state, "n1").IsReady());
        Assert.True(Only(state, "n1").Serves());
        Assert.True(Only(state).IsReady() && !Only(state).IsBeingDeleted());
        Assert.Same(state, Judged(state, Awaited with { Lost = TimeSpan.FromSeconds(Fence) }));

        state = Judged(state, expired: true);
        Assert.False(Only(state, "n1").Serves());
        Assert.True(Only(state).IsBeingDeleted());
        Assert.Same(state, Judged(state, Awaited)); // a machine that answers again brings nothing back
    }

    [Fact]
    public void A_numbered_pod_is_waited_for_only_until_its_fence_has_ended_it()
    {
        var state = Judged(Judged(Living(PodOf(StatefulSet.KindName)), Awaited), Awaited with { Lost = TimeSpan.FromSeconds(Fence - 1) });
        Assert.False(Only(state).IsBeingDeleted());

        var fenced = Awaited with { Lost = TimeSpan.FromSeconds(Fence) };
        Assert.Empty(Judged(Judged(state, fenced), fenced).All<Pod>(Model.Pods.Pod.KindName));
    }

    [Theory]
    [InlineData("a volume", FencePromise.All, false)]
    [InlineData("a toleration", FencePromise.All, false)]
    [InlineData("a toleration", FencePromise.Movable, false)]
    [InlineData("nothing", FencePromise.None, false)]
    [InlineData("nothing", FencePromise.Movable, true)]
    [InlineData("nothing", FencePromise.All, true)]
    public void A_StatefulSet_pod_of_a_lost_node_is_replaced_only_if_a_fence_stops_it(string has, FencePromise promise, bool isReplaced)
    {
        var pod = PodOf(StatefulSet.KindName);
        if (has == "a volume") pod = pod with { Spec = pod.Spec with { Volumes = [new Volume { Name = "data", PersistentVolumeClaim = new ClaimVolume { ClaimName = "data" } }] } };
        if (has == "a toleration") pod = pod with { Spec = pod.Spec with { Tolerations = [Unreachable] } };
        var state = Given.State(Lost() with { Status = Lost().Status.Promising(promise, Fence) }, pod);
        var longLost = new LeaseObservation(1, Expired: true, Lost: TimeSpan.FromDays(1));

        var after = Judged(Judged(state, longLost), longLost);
        Assert.Equal(isReplaced ? [] : [(false, false)], after.All<Pod>(Model.Pods.Pod.KindName).Select(each => (each.IsBeingDeleted(), each.IsReady())));

        // Nor does a rollout or a plain delete free its name.
        var deleted = StateMachine.Apply(state, new Command("delete", Given.Now, "test") { Operations = [new Delete(pod.Key)] }).Next;
        Assert.Equal(isReplaced, !Judged(deleted, longLost).All<Pod>(Model.Pods.Pod.KindName).Any());
        Assert.Equal(isReplaced, Succession.Awaited(state, "n1", joined: 5).Count > 0);
    }

    [Fact]
    public void A_numbered_pod_is_not_given_away_when_its_node_is_back_before_that_is_written()
    {
        var state = Judged(Living(PodOf(StatefulSet.KindName)), expired: true);
        var late = NodeHealth.Judge(state, Only(state, "n1"), new LeaseObservation(1, Expired: true, Lost: TimeSpan.FromSeconds(Fence)), Given.Now);
        Assert.IsType<Applied>(Outcome(state));
        Assert.IsType<Conflict>(Outcome(Judged(state, expired: false)));

        ApplyResult Outcome(ClusterState then) => StateMachine.Apply(then, new Command("late", Given.Now, "test") { Operations = late.Operations }).Result;
    }

    [Fact]
    public void Leases_are_over_a_whole_one_after_the_last_server_knows_of_the_silence_and_are_counted_anew_after_a_return()
    {
        var back = Only(Living(Pod()), "n1");
        Assert.Null(Revocation.After(null, back, Seconds(99)));
        var revoked = Revocation.After(Revocation.After(null, Lost(), Seconds(100)), Lost(), Seconds(103));
        Assert.Equal(TimeSpan.Zero, revoked?.Over(lease: Seconds(3), unaware: Seconds(2), Seconds(104)));
        Assert.Equal(Seconds(7), revoked?.Over(lease: Seconds(3), unaware: Seconds(2), Seconds(112)));
        Assert.Equal(new Revocation(Seconds(114)), Revocation.After(Revocation.After(revoked, back, Seconds(113)), Lost(), Seconds(114)));

        static TimeSpan Seconds(int count) => TimeSpan.FromSeconds(count);
    }

    [Fact]
    public void A_replica_that_the_awaited_agent_has_not_begun_is_replaced_at_once()
    {
        Assert.False(Only(Judged(Living(PodOf(ReplicaSet.KindName)), Awaited)).IsBeingDeleted());
        Assert.True(Only(Judged(Living(PodOf(ReplicaSet.KindName) with { Status = new PodStatus() }), Awaited)).IsBeingDeleted());
    }

    static Pod PodOf(string kind) =>
        Pod() with { Metadata = Pod().Metadata with { OwnerReferences = [new OwnerReference { ApiVersion = "apps/v1", Kind = kind, Name = "owner", Uid = "owner", Controller = true }] } };

    static ClusterState Living(Pod pod) => Judged(Given.State(Lost(), pod), expired: false);

    static bool Leaves(int after, params IReadOnlyList<Toleration> tolerations) =>
        NodeHealth.Judge(Given.State(Lost(), Pod(tolerations)), Lost(), new LeaseObservation(1, Expired: true), Given.Now.AddSeconds(after)).Operations.OfType<Delete>().Any();

    static ClusterState Judged(ClusterState state, bool expired) => Judged(state, new LeaseObservation(1, expired));

    static ClusterState Judged(ClusterState state, LeaseObservation lease)
    {
        var plan = NodeHealth.Judge(state, Only(state, "n1"), lease, Given.Now);
        return plan.IsEmpty ? state : StateMachine.Apply(state, new Command($"judged-{state.Revision}", Given.Now, "test") { Operations = plan.Operations }).Next;
    }

    static Pod Only(ClusterState state) => state.All<Pod>(Model.Pods.Pod.KindName).Single();

    static Node Only(ClusterState state, string name) => state.Find<Node>(Node.KindName, "", name)!; // each test has it

    static Pod Pod(params IReadOnlyList<Toleration> tolerations)
    {
        var pod = Given.Pod("web");
        return pod with { Spec = pod.Spec with { Tolerations = tolerations } };
    }

    static Node Lost() => new()
    {
        Metadata = new ObjectMeta { Name = "n1", Uid = "n1" },
        Status = new NodeStatus { SessionEpoch = 1, FenceSeconds = Fence, Conditions = [new Condition { Type = NodeConditions.Ready, Status = ConditionStatus.Unknown, LastTransitionTime = Given.Now }] },
    };
}
