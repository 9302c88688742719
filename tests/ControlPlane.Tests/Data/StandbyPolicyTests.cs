using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Alerts;
using Orchestrator.ControlPlane.Risks;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.Reconcile.Volumes.Replication;
using static Orchestrator.ControlPlane.Tests.Data.DataCluster;

namespace Orchestrator.ControlPlane.Tests.Data;

/// <summary>Where standbys go, when they are rebuilt, and when one is promoted without the operator.</summary>
public sealed class StandbyPolicyTests : IDisposable
{
    readonly DataCluster _cluster = new(replicates: true);

    DataNode N1 => _cluster.Nodes[0];

    DataNode N2 => _cluster.Nodes[1];

    DataNode N3 => _cluster.Nodes[2];

    ReplicaGroup Group => _cluster.GroupOf(Database)!;

    [Fact]
    public void A_standby_goes_to_the_node_with_the_most_space_and_moves_to_another_zone_once_that_has_data()
    {
        Report(N3, new(2L << 40));
        Start();
        Assert.Equal("n3", Group.Promotable?.Node);

        foreach (var (node, zone) in new[] { (N1, "a"), (N2, "b"), (N3, "a") })
            Edit(node, each =>
                each with
                {
                    Metadata = each.Metadata with
                    {
                        Labels = new Dictionary<string, string>(each.Metadata.Labels)
                        {
                            ["topology.kubernetes.io/zone"] = zone,
                        },
                    },
                }
            );
        _cluster.Settle();
        Assert.Equal(("n3", "n2"), (Group.Promotable?.Node, Group.Target?.Node));
        _cluster.Sync();

        Assert.Equal("n2", Assert.Single(Group.Standbys).Node);
        Assert.Empty(N3.Directories.All());
    }

    [Fact]
    public void Nodes_without_btrfs_or_space_are_refused_with_the_reason()
    {
        Report(N1, new(0, "has no btrfs-progs"));
        Report(N2, new(1L << 30));
        Report(N3, new(0, "has a kernel without btrfs"));
        _cluster.ApplyDatabase();
        _cluster.Settle();
        const string Reasons =
            "node n1 has no btrfs-progs; node n2 has about 1 GiB of free disk space, and 1.3 GiB is needed";
        Assert.Contains(Reasons, _cluster.WhyWaiting(Assert.Single(_cluster.Pods)));

        Report(N3, new(1L << 40));

        Assert.Equal(("n3", null), (Group.Node, Group.Target));
        Assert.Equal(Reasons, StandbyReconciler.Decide(_cluster.State, Group, _cluster.Facts).Problem);
    }

    [Fact]
    public void A_standby_outlasts_a_reboot_of_its_node_and_is_rebuilt_when_that_stays_away()
    {
        Start();
        var first = Group.Promotable!;
        _cluster.Kill(N2);
        Wait(240);
        Assert.Equal(first.Id, Assert.Single(Group.Standbys).Id);

        Wait(90);
        _cluster.Sync();

        Assert.Equal("n3", Assert.Single(Group.Standbys).Node);
        Assert.NotNull(_cluster.FileOf(Database));
    }

    [Theory]
    [InlineData(50, "n1")]
    [InlineData(90, "n2")]
    public void A_node_is_given_up_only_after_the_delay(int seconds, string primary)
    {
        Start();
        _cluster.Cut(N1);
        Wait(seconds);

        _cluster.Rejoin(N1);
        _cluster.Settle();
        _cluster.Sync();

        Assert.Equal((primary, primary == "n1" ? "n2" : "n1"), (Group.Node, Group.Promotable?.Node));
        Assert.Equal("committed", File.ReadAllText(_cluster.FileOf(Database)!));
    }

    [Fact]
    public void An_announced_shutdown_gets_the_time_of_a_reboot()
    {
        Start();
        var node = _cluster.State.Find<Node>(Node.KindName, "", "n1")!;
        _cluster.Commit(
            new UpdateStatus(HostReports.AfterHeartbeat(_cluster.State, node, [], true, _cluster.GetUtcNow()))
        );
        _cluster.Kill(N1);

        Wait(14 * 60);
        Assert.Equal("n1", Group.Node);
        Wait(2 * 60);
        Assert.Equal("n2", Group.Node);
    }

    [Fact]
    public void A_standby_beyond_the_maximum_lag_waits_for_the_operator()
    {
        Start();
        Wait(60);
        _cluster.Kill(N1);
        Wait(300);
        Assert.Equal("n1", Group.Node);
        Assert.Matches(
            "the standby was .* behind, and 30s is allowed",
            Promotion.WhyNotAutomatic(_cluster.State, Group, _cluster.Facts)
        );

        Assert.Null(_cluster.Promote(Database)); // its pod is fenced
        _cluster.Settle();

        Assert.Equal("n2", Group.Node);
    }

    [Fact]
    public void A_pod_without_a_fence_is_replaced_only_on_the_word_of_the_operator()
    {
        _cluster.InstallRelease();
        _cluster.Settle();
        _cluster.Sync();
        _cluster.Cut(N1);
        Wait(600);
        var group = _cluster.GroupOf(Uploads)!;
        Assert.Equal("n1", group.Node);
        Assert.Contains("has no fence", Promotion.WhyNotAutomatic(_cluster.State, group, _cluster.Facts));
        Assert.Contains("--machine-is-off", _cluster.Promote(Uploads));

        _cluster.Kill(N1);
        Assert.Null(_cluster.Promote(Uploads, machineIsOff: true));
        _cluster.Settle();

        Assert.Same(N2, _cluster.NodeOf(Uploads));
        Assert.NotNull(_cluster.FileOf(Uploads));
    }

    [Fact]
    public void Pods_that_are_evicted_from_a_cordoned_node_take_their_claim_along()
    {
        Start();
        File.WriteAllText(_cluster.FileOf(Database)!, "later");
        Edit(N1, node => node with { Spec = node.Spec with { Unschedulable = true } });
        _cluster.Settle();
        Assert.Equal("n1", Group.Node);

        _cluster.Remove(Assert.Single(_cluster.Pods).Key);
        _cluster.Settle();

        Assert.Equal(("n2", "n1"), (Group.Node, Group.Promotable?.Node));
        Assert.Equal("later", File.ReadAllText(_cluster.FileOf(Database)!));
    }

    [Fact]
    public void A_restore_in_place_of_a_lost_primary_keeps_the_standby_and_reports_it()
    {
        Start();
        var standby = Group.Promotable!.Volumes[0].Name;
        Assert.Contains("is a standby", Assert.ThrowsAny<Exception>(() => _cluster.Adopt(standby, "other")).Message);
        _cluster.Kill(N1);
        _cluster.Settle();

        Assert.Null(_cluster.Replace(Database, N3, "from last night"));
        _cluster.Settle();

        Assert.Equal("Orphaned", _cluster.List("shop").Single(each => each.Name == standby).State);
        Assert.Contains(ReplicationFindings.Of(_cluster.State, []), each =>
            each.Summary.Contains($"former standby {standby}")
        );
    }

    [Fact]
    public void After_a_reboot_a_pod_waits_for_a_server()
    {
        Start();
        var pod = Assert.Single(_cluster.Pods);
        DataNode rebooted = new("n1", Path.GetDirectoryName(N1.Directories.Root)!, _cluster, TimeSpan.Zero);

        Assert.Null(rebooted.TryStart(pod));

        Assert.Contains("may have been promoted", rebooted.Waiting[pod.Metadata.Uid!]);
        rebooted.Tell(_cluster.State);
        Assert.NotNull(rebooted.TryStart(pod));
    }

    [Theory]
    [InlineData(5, 0, "", null)]
    [InlineData(20, 15, "node n2 is not ready", null)]
    [InlineData(70, 65, "node n2 is not ready", "its standby on node n2 is 70s behind: node n2 is not ready")]
    [InlineData(70, 0, "", "its standby on node n2 is 70s behind: the transfer is slower than the writes")]
    [InlineData(0, 65, "the cluster has no other node", "it has no usable standby: the cluster has no other node")]
    public void A_stale_standby_is_a_problem(int lag, int failing, string error, string? summary)
    {
        Start();
        ReplicaMetrics report = new()
        {
            Namespace = "shop",
            Claim = Database,
            Node = "n2",
            DataUnixMilliseconds = lag,
            LagMilliseconds = lag * 1000,
            FailingMilliseconds = failing * 1000,
            Error = error,
        };

        Assert.Equal(summary, ReplicationFindings.Of(_cluster.State, [report]).SingleOrDefault()?.Summary);
        Assert.StartsWith(
            lag > 0 ? $"the last {lag}s of writes are lost" : "all of it is lost",
            Assert.Single(new DataRisks(_cluster.State, _cluster.GetUtcNow(), [report]).OfNode("n1")).Summary
        );
        Assert.Empty(new DataRisks(_cluster.State, _cluster.GetUtcNow(), [report]).OfNode("n2"));
    }

    [Fact]
    public void A_rollback_to_before_a_promotion_keeps_the_newest_data()
    {
        Start();
        var then = _cluster.State;
        Assert.Null(_cluster.Promote(Database));
        _cluster.Settle();
        File.WriteAllText(_cluster.FileOf(Database)!, "later");

        _cluster.RollBack(then);
        _cluster.Settle();

        Assert.Equal("later", File.ReadAllText(_cluster.FileOf(Database)!));
        Assert.Empty(VolumeOperations.Active(_cluster.State));
    }

    public void Dispose() => _cluster.Dispose();

    /// <summary>A database on n1 whose standby has its one row.</summary>
    void Start()
    {
        _cluster.ApplyDatabase();
        _cluster.Settle();
        File.WriteAllText(_cluster.FileOf(Database)!, "committed");
        _cluster.Sync();
        Assert.Equal("n1", Group.Node);
    }

    void Wait(int seconds)
    {
        for (var passed = 0; passed < seconds; passed += 2)
            _cluster.Step(2);
    }

    void Report(DataNode node, ReplicaSupport support)
    {
        node.Support = support;
        node.Guard.Ledger.Rescan();
        _cluster.Settle();
    }

    void Edit(DataNode node, Func<Node, Node> change) =>
        _cluster.Commit(new Update(change(_cluster.State.Find<Node>(Node.KindName, "", node.Name)!)));
}
