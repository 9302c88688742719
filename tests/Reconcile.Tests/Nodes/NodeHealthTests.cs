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

    [Theory]
    [InlineData(299, false)]
    [InlineData(300, true)]
    public void Pods_leave_after_five_minutes_that_say_nothing_of_it_or_tolerate_something_else(int after, bool leaves)
    {
        Assert.Equal(leaves, Leaves(after));
        Assert.Equal(leaves, Leaves(after, Unreachable with { Key = "maintenance" }));
        Assert.Equal(leaves, Leaves(after, Unreachable with { Effect = TaintEffect.NoSchedule }));
    }

    [Theory]
    [InlineData(0, 0, true)]
    [InlineData(300, 29, false)]
    [InlineData(300, 30, true)]
    public void A_new_leader_watches_a_node_itself_before_it_evicts(int toleration, int witnessed, bool leaves)
    {
        var lease = new LeaseObservation(1, Expired: true) { Witnessed = TimeSpan.FromSeconds(witnessed) };
        var plan = NodeHealth.Judge(Beside(Lost(), Pod()), Lost(), lease, Given.Now.AddSeconds(toleration), new(TimeSpan.FromSeconds(toleration)));
        Assert.Equal(leaves, plan.Operations.OfType<Delete>().Any());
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
        var left = Judged(Beside(Lost(), Pod(Unreachable with { TolerationSeconds = 0 })), expired: true);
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
        var state = Judged(Beside(Lost(), Pod(Unreachable)), expired: true);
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
        var state = Judged(Living(Pod(Unreachable with { TolerationSeconds = 0 })), Awaited);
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
        var state = Beside(Lost() with { Status = Lost().Status.Promising(promise, Fence) }, pod);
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
    public void A_replica_that_the_awaited_agent_has_not_begun_gets_a_substitute_at_once()
    {
        var set = new ReplicaSet { Metadata = new ObjectMeta { Name = "owner", Namespace = "default", Uid = "owner" } };
        Assert.False(NeedsSubstitute(PodOf(ReplicaSet.KindName)));
        Assert.True(NeedsSubstitute(PodOf(ReplicaSet.KindName) with { Status = new PodStatus() }));

        bool NeedsSubstitute(Pod pod) => NodeFailurePolicy.NeedsSubstitute(Judged(Living(pod), Awaited).With(set), pod);
    }

    static Pod PodOf(string kind) =>
        Pod() with { Metadata = Pod().Metadata with { OwnerReferences = [new OwnerReference { ApiVersion = "apps/v1", Kind = kind, Name = "owner", Uid = "owner", Controller = true }] } };

    /// <summary>With a ready node, so that the pod could move and the brake is off.</summary>
    static ClusterState Beside(Node node, Pod pod) => Given.State(node, pod, new Node
    {
        Metadata = new ObjectMeta { Name = "n2", Uid = "n2" },
        Status = new NodeStatus { Conditions = [new Condition { Type = NodeConditions.Ready, Status = ConditionStatus.True }] },
    });

    static ClusterState Living(Pod pod) => Judged(Beside(Lost(), pod), expired: false);

    static bool Leaves(int after, params IReadOnlyList<Toleration> tolerations) =>
        NodeHealth.Judge(Beside(Lost(), Pod(tolerations)), Lost(), new LeaseObservation(1, Expired: true), Given.Now.AddSeconds(after)).Operations.OfType<Delete>().Any();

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
