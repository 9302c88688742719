using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Volumes.Inventory;
using Orchestrator.Reconcile.Volumes.Moves;
using static Orchestrator.ControlPlane.Tests.Data.DataCluster;

namespace Orchestrator.ControlPlane.Tests.Data;

/// <summary>A restored state meets nodes that know more.</summary>
public sealed class RestoreTests : DataScenario
{
    [Fact]
    public void Pods_wait_for_the_node_of_a_volume_that_was_moved_or_created_after_the_backup()
    {
        Cluster.Replace(Database, N2);
        Write("moved");
        Cluster.InstallRelease();
        Write("later", Uploads);
        Cluster.Replace(Uploads, N3);
        Cluster.Settle();
        var moved = Volume;

        Cluster.Restore(Then);
        Cluster.Rejoin(N1);
        Cluster.InstallRelease();
        Assert.Contains("may have newer data on n2, n3", Read());
        Assert.Contains("may have data on n2, n3", Read(Uploads));
        Cluster.Rejoin(N3);
        Cluster.Commit(new Delete(new("Node", "", "n2")));
        Assert.Contains($"newer data in volume {moved} on node n2", Read());

        Cluster.Nodes.ForEach(Cluster.Rejoin);
        Assert.Equal(("moved", "later", null), (Read(), Read(Uploads), StateOf(First)));
    }

    [Fact]
    public void A_deletion_that_the_backup_had_begun_spares_what_was_written_after_its_rollback()
    {
        List<ClusterState> backups = [];
        Cluster.OnWrite = backups.Add;
        DeleteShop();
        Cluster.OnWrite = null;
        Cluster.RollBack(Then);
        Write("newer");

        Cluster.InheritsData = true; // the namespace is applied anew
        Assert.All(backups, backup =>
        {
            Cluster.Restore(backup);
            Cluster.Nodes.ForEach(Cluster.Rejoin);
            Cluster.Settle();
            Cluster.Pass(TimeSpan.FromDays(2));
            Cluster.ApplyDatabase();
            Assert.Equal("newer", Read());
        });
    }

    [Fact]
    public void A_pod_goes_to_the_surviving_volume_although_an_earlier_pod_was_pinned_to_another_node()
    {
        Cluster.InstallRelease();
        Write("later", Uploads);
        Cluster.Replace(Uploads, N3);
        Cluster.Settle();
        Cluster.Restore(Then);
        Cluster.Nodes.ForEach(Cluster.Rejoin);
        Cluster.Apply(
            """
            apiVersion: v1
            kind: Pod
            metadata: {name: pinned, namespace: shop}
            spec:
              nodeName: n2
              containers: [{name: web, image: web}]
              volumes: [{name: data, persistentVolumeClaim: {claimName: uploads} }]
            """
        );

        Cluster.InstallRelease();

        Assert.Equal("later", Read(Uploads));
    }

    [Fact]
    public void A_pending_claim_gets_the_newer_survivor_although_the_older_ones_node_reports_later()
    {
        Cluster.InstallRelease();
        Write("older", Uploads);
        Cluster.Kill(Cluster.NodeOf(Uploads)!);
        Cluster.Replace(Uploads, N3, "newer");
        Cluster.Settle();
        Cluster.Restore(Then);
        Cluster.Rejoin(N3);

        Cluster.InstallRelease();
        Cluster.Nodes.ForEach(Cluster.Rejoin);

        Assert.Equal("newer", Read(Uploads));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_new_claim_gets_no_old_copy_of_data_that_was_replaced_and_then_deleted(bool oldNodeIsFirst)
    {
        Cluster.InstallRelease();
        Write("older", Uploads);
        var old = Cluster.NodeOf(Uploads)!;
        Cluster.Kill(old);
        Cluster.Replace(Uploads, N3, "newer");
        Cluster.Settle();
        Cluster.Remove(Web, KeyOf(Uploads));
        Cluster.Settle();
        Cluster.Restore(Then);

        Cluster.Rejoin(oldNodeIsFirst ? old : N3);
        Cluster.Nodes.ForEach(Cluster.Rejoin);
        Cluster.InstallRelease();

        Assert.Equal("", Read(Uploads));
        Assert.Contains("older", old.Files.Select(File.ReadAllText));
    }

    [Fact]
    public void No_pod_starts_on_an_old_copy_that_missed_its_replacement()
    {
        RestoreAfterAMissedReplacement();
        Assert.Contains("may have newer data on n2, n3", Read());
        Assert.Contains("may have newer data", Cluster.Replace(Database, N3));

        Cluster.Nodes.ForEach(Cluster.Rejoin);
        Assert.Equal(("newer", "first"), (Read(), File.ReadAllText(N1.FileOf(First))));
    }

    [Fact]
    public void An_old_copy_that_ran_after_nodes_were_given_up_gives_way_and_is_flagged()
    {
        RestoreAfterAMissedReplacement();
        Cluster.Commit(new Delete(new("Node", "", "n2")), new Delete(new("Node", "", "n3")));
        Write("fork");

        Cluster.Rejoin(N2);
        Assert.Equal(("newer", "fork"), (Read(), File.ReadAllText(N1.FileOf(First))));
        Assert.Equal(VolumeAnnotations.Diverged, RecoveryOf(First));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Claims_wait_for_a_later_node_that_another_node_or_the_operator_names(bool wasSeen)
    {
        if (!wasSeen)
            Cluster.Nodes.ForEach(Cluster.Kill);
        var late = Cluster.Join();
        Cluster.InstallRelease();
        Write("later", Uploads);
        Cluster.Replace(Uploads, late);
        Cluster.Settle();

        Cluster.Restore(Then, wasSeen ? [] : [late.Name]);
        Cluster.Nodes[..3].ForEach(Cluster.Rejoin);
        Cluster.InstallRelease();
        Assert.Contains("may have data on n4", Read(Uploads));
        Assert.Empty(Cluster.State.Find<Model.Nodes.Node>("Node", "", late.Name)!.Status.Conditions);

        Cluster.Rejoin(late);
        Assert.Equal(("first", "later"), (Read(), Read(Uploads)));
    }

    [Fact]
    public void An_operator_can_go_on_with_the_older_copy()
    {
        Cluster.Replace(Database, N2, "restored");
        Cluster.Settle();
        Cluster.Restore(Then);
        Cluster.Rejoin(N1);
        Assert.StartsWith("waits", Read());
        Cluster.Adopt(First);
        Assert.Equal("first", Read());
    }

    [Theory]
    [InlineData(false, 0, "survivor")]
    [InlineData(true, 0, "survivor")]
    [InlineData(false, 2, "backup")]
    [InlineData(true, 2, "backup")]
    public void A_survivor_beats_a_stand_in_unless_it_is_late(bool wasMoved, int hours, string expected)
    {
        if (wasMoved)
            Cluster.Replace(Database, N2);
        Write("survivor");
        var survivor = Volume;
        Cluster.Restore(Then);
        Cluster.Rejoin(N3);
        Assert.Null(Cluster.Replace(Database, N3, "backup", isStandIn: true));
        Assert.Equal("backup", Read());
        var standIn = Volume;

        Cluster.Pass(TimeSpan.FromHours(hours));
        Cluster.Nodes.ForEach(Cluster.Rejoin);

        Assert.Equal(expected, Read());
        Assert.Equal(VolumeAnnotations.Diverged, RecoveryOf(hours == 0 ? standIn : survivor));
    }

    [Fact]
    public void A_stand_in_never_replaces_a_survivor()
    {
        Cluster.Restore(Then);
        Cluster.Nodes.ForEach(Cluster.Rejoin);
        Assert.Contains("has survived", Cluster.Replace(Database, N3, "backup", isStandIn: true));
        Assert.Equal("first", Read());
    }

    [Fact]
    public void Without_a_restore_no_report_moves_a_claim()
    {
        var own = N1.Guard.Ledger.IdentityOf(First)!;
        Directory.CreateDirectory(N2.Directories.PathOf("pvc-copy"));
        N2.Guard.Ledger.Claim("pvc-copy", own with { Generation = own.Generation + 1 });
        N2.Guard.Ledger.Rescan();
        Assert.Equal(("first", VolumeAnnotations.Diverged), (Read(), RecoveryOf("pvc-copy")));
    }

    [Fact]
    public void A_disk_that_comes_back_in_another_node_can_be_adopted()
    {
        Cluster.Kill(N1);
        Cluster.Commit(new Delete(new("Node", "", "n1")), new Delete(Cluster.Pods.Single().Key, GraceSeconds: 0));
        Directory.Delete(N2.Directories.Root);
        Directory.Move(N1.Directories.Root, N2.Directories.Root);
        N2.Guard.Ledger.Rescan();
        Assert.StartsWith("waits", Read());

        Cluster.Request(draft =>
            Orchestrator.Volumes.VolumeRequests.Adopt(
                draft,
                new()
                {
                    Volume = First,
                    Node = "n2",
                    Namespace = "shop",
                    Overwrite = true,
                },
                "uid"
            )
        );
        Assert.Equal("first", Read());
    }

    [Theory]
    [InlineData("null")]
    [InlineData("""{"trashSeconds":0,"evicted":[]}""")]
    [InlineData("""{"volumes":[null],"trashSeconds":0,"evicted":[]}""")]
    [InlineData("""{"volumes":[{"name":"pvc-a/b"}],"trashSeconds":0,"evicted":[]}""")]
    [InlineData("""{"volumes":[{"name":"pvc-a","identity":{}}],"trashSeconds":0,"evicted":[]}""")]
    public void An_invalid_report_is_rejected(string json) =>
        Assert.ThrowsAny<System.Text.Json.JsonException>(() => NodeInventory.Parse(json));

    void RestoreAfterAMissedReplacement()
    {
        Cluster.Kill(N1);
        Cluster.Replace(Database, N2, "restored");
        Write("newer");
        Cluster.Restore(Then);
        Cluster.Rejoin(N1);
    }

    string? RecoveryOf(string volume) =>
        VolumeSwitch.Find(Cluster.State, volume)?.Annotation(VolumeAnnotations.Recovery);
}
