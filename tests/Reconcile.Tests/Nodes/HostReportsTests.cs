using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.Reconcile.Tests.Nodes;

public sealed class HostReportsTests
{
    static readonly DateTimeOffset Start = DateTimeOffset.UnixEpoch;

    [Theory]
    [InlineData(
        ConditionStatus.True,
        60,
        "its pods can't reach those of b; open UDP port 4789 (VXLAN) between these nodes"
    )]
    [InlineData(ConditionStatus.True, 5, null)]
    [InlineData(ConditionStatus.Unknown, 60, null)]
    public void Only_a_peer_that_has_been_ready_for_a_while_counts_as_unreachable(
        ConditionStatus ready,
        int seconds,
        string? message
    )
    {
        var (state, now) = (ClusterState.Empty.With(NodeOf("b", ready)), Start.AddSeconds(seconds));

        var node = HostReports.AfterHeartbeat(state, NodeOf("a"), [("b", true), ("gone", true)], false, now);

        Assert.Equal(message, node.Status.Conditions.Find(HostConditions.PeersUnreachable)?.Message);
        Assert.Same(node, HostReports.AfterHeartbeat(state, node, [("b", true)], false, now.AddSeconds(1)));
        Assert.Single(HostReports.AfterHeartbeat(state, node, [], false, now).Status.Conditions);
    }

    [Fact]
    public void A_node_that_encrypts_names_its_broken_tunnel()
    {
        var node = HostReports.WithEncryption(NodeOf("a"), true, null, Start);
        Assert.Same(node, HostReports.WithEncryption(node, true, null, Start));

        node = HostReports.AfterHeartbeat(
            ClusterState.Empty.With(NodeOf("b")),
            node,
            [("b", false)],
            false,
            Start.AddMinutes(1)
        );

        Assert.Contains(
            "those of b; the WireGuard tunnel is down: open UDP port 6444",
            node.Status.Conditions.Find(HostConditions.PeersUnreachable)?.Message,
            StringComparison.Ordinal
        );
        Assert.Empty(HostReports.WithEncryption(node, false, null, Start).Metadata.Labels);
    }

    [Fact]
    public void A_clone_is_reported_for_as_long_as_it_retries_with_few_writes()
    {
        var node = HostReports.WithClone(NodeOf("a"), "192.0.2.9", Start);
        Assert.Same(node, HostReports.WithClone(node, "192.0.2.9", Start.AddSeconds(10)));

        node = HostReports.WithClone(node, "192.0.2.9", Start.AddSeconds(50));

        Assert.True(IsReportedAt(100));
        Assert.False(IsReportedAt(111));

        bool IsReportedAt(int seconds) =>
            HostReports
                .AfterHeartbeat(ClusterState.Empty, node, [], false, Start.AddSeconds(seconds))
                .Status.Conditions.IsTrue(HostConditions.DuplicateIdentity);
    }

    [Fact]
    public void A_node_that_shuts_down_is_not_ready_and_its_replicas_get_substitutes_until_its_next_session()
    {
        var pod = Given.Pod("web");
        ReplicaSet set = new()
        {
            Metadata = new()
            {
                Name = "web",
                Namespace = pod.Namespace,
                Uid = "set",
            },
        };
        OwnerReference owner = new()
        {
            ApiVersion = "apps/v1",
            Kind = set.Kind,
            Name = "web",
            Uid = "set",
            Controller = true,
        };
        pod = pod with { Metadata = pod.Metadata with { OwnerReferences = [owner] } };
        var state = ClusterState.Empty.With(set).With(pod).With(NodeOf("n2"));

        var node = Judged(HostReports.AfterHeartbeat(state, NodeOf("n1"), [], true, Start));

        Assert.False(node.IsReady() || NodeHealth.IsSilent(node));
        Assert.True(NodeFailurePolicy.NeedsSubstitute(state.With(node), pod));
        Assert.True(Judged(node with { Status = node.Status with { SessionEpoch = 9 } }).IsReady());

        Node Judged(Node before)
        {
            var plan = NodeHealth.Judge(state.With(before), before, new(before.Status.SessionEpoch, false), Start);
            return (Node)Assert.IsType<UpdateStatus>(Assert.Single(plan.Operations)).Resource;
        }
    }

    static Node NodeOf(string name, ConditionStatus ready = ConditionStatus.True) =>
        new()
        {
            Metadata = new() { Name = name },
            Status = new()
            {
                Conditions =
                [
                    new()
                    {
                        Type = NodeConditions.Ready,
                        Status = ready,
                        LastTransitionTime = Start,
                    },
                ],
            },
        };
}
