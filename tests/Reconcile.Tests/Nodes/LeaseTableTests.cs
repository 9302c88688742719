using Orchestrator.Model.Nodes;
using Orchestrator.Reconcile.Nodes;

namespace Orchestrator.Reconcile.Tests.Nodes;

/// <summary>When the leader s1 takes a node for silent, with the default lease of 3 s.</summary>
public sealed class LeaseTableTests
{
    const long Epoch = 7;

    readonly LeaseTable _leader = new("s1", ClusterTiming.Default);
    readonly LeaseTable _follower = new("s2", ClusterTiming.Default);

    [Fact]
    public void A_lease_on_the_leaders_own_stream_ends_and_a_heartbeat_renews_it()
    {
        _leader.Renew("n1", Epoch, At(10));
        Assert.Equal(new(Epoch, Expired: false, Silent: At(3)), Observe("n1", 13));
        Assert.True(Observe("n1", 13.01).Expired);
        _leader.Renew("n1", Epoch, At(20));
        Assert.False(Observe("n1", 20).Expired);
    }

    [Fact]
    public void A_reported_lease_ends_at_the_same_time()
    {
        _follower.Renew("n1", Epoch, At(10));
        Report(10.25);
        Report(12.75);
        Assert.False(Observe("n1", 13).Expired);
        Assert.True(Observe("n1", 13.01).Expired);
    }

    [Fact]
    public void The_agents_of_a_hung_server_get_time_to_leave_it_but_not_its_own()
    {
        _follower.Renew("n1", Epoch, At(10));
        _follower.Renew("s2", Epoch, At(10));
        Report(10.5);
        Assert.True(Observe("s2", 13.01).Expired);
        Assert.False(Observe("n1", 15).Expired);
        Assert.True(Observe("n1", 15.01).Expired);
    }

    [Fact]
    public void Neither_a_late_report_nor_a_hung_server_brings_a_node_back()
    {
        _follower.Renew("n1", Epoch, At(10));
        var early = _follower.Report(At(10.25));
        Report(13);
        Assert.True(Observe("n1", 13.25).Expired);
        Assert.True(Observe("n1", 14).Expired);
        _leader.Receive("s2", early, At(15));
        Assert.True(Observe("n1", 15).Expired);
    }

    [Fact]
    public void A_new_leader_believes_the_only_report_of_an_expired_lease()
    {
        _follower.Renew("n1", Epoch, At(10));
        Report(60);
        Assert.True(Observe("n1", 61).Expired);
    }

    [Fact]
    public void An_unreported_session_gets_a_whole_lease_and_proves_no_return()
    {
        _follower.Renew("n1", Epoch - 1, At(1));
        Report(10);
        Assert.Equal(new(Epoch: 0, Expired: false), Observe("n1", 10));
        Report(12);
        Assert.False(Observe("n1", 13).Expired);
        Assert.True(Observe("n1", 13.01).Expired);
    }

    [Fact]
    public void The_previous_leaders_node_counts_from_their_last_contact_until_it_is_reported()
    {
        _leader.Expect("s3", Epoch, since: At(10));
        Assert.True(Observe("s3", 13.01).Expired);
        _follower.Renew("s3", Epoch, At(13));
        Report(13.25);
        Assert.False(Observe("s3", 13.25).Expired);
    }

    [Fact]
    public void Only_current_sessions_are_kept_and_by_a_follower_only_its_own()
    {
        foreach (var node in (string[])["kept", "moved", "removed"])
            _leader.Renew(node, Epoch, At(10));
        _follower.Renew("other", Epoch, At(10));
        Report(10);

        _leader.Prune(EpochOf, isLeader: true);
        Assert.Equal(["kept"], _leader.Report(At(10)).Select(each => each.Node));
        Assert.True(_leader.IsReported("other", Epoch));
        _leader.Prune(EpochOf, isLeader: false);
        Assert.False(_leader.IsReported("other", Epoch));
        Assert.True(_leader.IsReported("kept", Epoch));

        static long? EpochOf(string node) =>
            node switch
            {
                "removed" => null,
                "moved" => Epoch + 1,
                _ => Epoch,
            };
    }

    static TimeSpan At(double seconds) => TimeSpan.FromSeconds(seconds);

    void Report(double at) => _leader.Receive("s2", _follower.Report(At(at)), At(at));

    LeaseObservation Observe(string node, double at) => _leader.Observe(node, Epoch, At(at));
}
