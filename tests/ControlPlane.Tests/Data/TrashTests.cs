using Grpc.Core;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Access;
using Orchestrator.ControlPlane.Controllers;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Events;
using Orchestrator.Reconcile.Volumes.Inventory;
using static Orchestrator.ControlPlane.Tests.Data.DataCluster;

namespace Orchestrator.ControlPlane.Tests.Data;

public sealed class TrashTests : DataScenario
{
    [Fact]
    public void Each_write_that_deletes_the_volume_names_it()
    {
        var set = (StatefulSet)Then.Find(Set)!;
        Operation[] writes =
        [
            new Delete(Shop),
            new Delete(Set),
            new Delete(KeyOf(Database)),
            new Delete(new(PersistentVolume.KindName, "", First)),
            new Update(Scale.Of(set)!.To(0)),
        ];
        Assert.All(writes, write =>
            Assert.Contains(
                $"claim shop/{Database}: volume {First} on node n1 goes to the trash for 24h",
                Assert.Single(DataLoss.Of(Then, write))
            )
        );
        Assert.Empty(DataLoss.Of(Then, new Delete(Set), orphans: true));
        Assert.Empty(DataLoss.Of(Then, new Update(set)));
        Assert.Contains(
            "for good",
            Assert.Single(DataLoss.Of(Then.Without(RestoreEpoch.InventoryKey("n1")), writes[0]))
        );
    }

    [Fact]
    public void Without_a_trash_the_files_go_at_once()
    {
        using DataCluster cluster = new(trashHours: 0);
        cluster.ApplyDatabase();
        cluster.Settle();
        Assert.Contains("for good", Assert.Single(cluster.Remove(Shop)));
        cluster.Settle();
        Assert.Empty(cluster.Nodes.SelectMany(node => node.Files));
    }

    [Fact]
    public void After_its_time_in_the_trash_a_rollback_says_that_the_data_is_gone_and_the_pod_waits()
    {
        DeleteShop();
        Cluster.Pass(TimeSpan.FromHours(23));
        Assert.Equal("Trash", StateOf(First));
        Cluster.Pass(TimeSpan.FromHours(2));
        Assert.Empty(N1.Files);

        Assert.Contains("can't get its data back", Assert.Single(Cluster.RollBack(Then)));
        Assert.Contains("has lost its data", Read());
        var claim = Cluster.Claim(Database)!;
        Dictionary<string, string> annotations = new(claim.Metadata.Annotations)
        {
            [VolumeAnnotations.StartEmpty] = "true",
        };
        Cluster.Commit(new Update(claim with { Metadata = claim.Metadata with { Annotations = annotations } }));
        Assert.Equal("", Read());
    }

    [Fact]
    public void A_volume_that_was_rolled_back_while_its_node_was_away_does_not_expire()
    {
        DeleteShop();
        Cluster.Kill(N1);
        Cluster.RollBack(Then);
        Cluster.Pass(TimeSpan.FromDays(3));
        Cluster.Rejoin(N1);
        Assert.Equal("first", Read());
    }

    [Fact]
    public void A_second_deletion_gets_the_whole_time_although_the_node_missed_the_rollback_before_it()
    {
        DeleteShop();
        Cluster.Kill(N1);
        Cluster.RollBack(Then);
        Cluster.Pass(TimeSpan.FromDays(3));
        Assert.Contains("goes to the trash for 24h", Assert.Single(Cluster.Remove(Shop)));
        Cluster.Settle();

        Cluster.Rejoin(N1);
        Cluster.Pass(TimeSpan.FromHours(23));
        Cluster.RollBack(Then);

        Assert.Equal("first", Read());
    }

    [Fact]
    public void A_discard_that_arrives_after_the_rollback_is_rejected()
    {
        var late = ReclaimLoop.RequestFor(KnownVolume.BoundTo(Then, KeyOf(Database))!);
        DeleteShop();
        Cluster.RollBack(Then);
        Cluster.Settle();
        N1.Running.Clear();
        Assert.False(N1.Serve(new() { DiscardVolume = late }));
    }

    [Fact]
    public void A_discard_from_an_earlier_release_goes_to_the_trash_too()
    {
        N1.Running.Clear();
        Assert.True(
            N1.Serve(
                new()
                {
                    DiscardVolume = new()
                    {
                        Name = First,
                        Namespace = "shop",
                        Claim = Database,
                    },
                }
            )
        );
        Assert.True(N1.Directories.Trash.Has(First));
    }

    [Fact]
    public void Disk_pressure_purges_the_oldest_first_with_an_event()
    {
        DeleteShop();
        Cluster.ApplyDatabase();
        Write("second");
        DeleteShop();
        var (key, before) = (RestoreEpoch.InventoryKey("n1"), Cluster.State);

        N1.Guard.Ledger.Evict(() => N1.Files.Count() > 1);
        Cluster.Settle();

        Assert.Equal("second", File.ReadAllText(Assert.Single(N1.Files)));
        Change change = new(1, key, before.Find(key), Cluster.State.Find(key), "");
        Assert.True(ChangeEvents.Concerns(change));
        Assert.Contains(
            $"{First} of claim shop/{Database}",
            Assert.Single(ChangeEvents.Of(change, Cluster.State)).Message
        );
    }

    [Fact]
    public void A_rollback_of_a_StatefulSet_alone_brings_its_claims_back()
    {
        Cluster.Remove(Set);
        Assert.Equal("Trash", StateOf(First));
        Cluster.RollBack(Then, Set);
        Assert.Equal("first", Read());
    }

    [Fact]
    public void A_StatefulSet_that_a_rollback_makes_anew_keeps_its_claims()
    {
        Cluster.Request(draft => draft.Steps.Add(new(0, new Delete(Set)) { Propagation = "Orphan" }));
        Cluster.Settle();
        Cluster.ApplyDatabase(whenDeleted: "Delete", service: "other");
        Cluster.Settle();
        Assert.Empty(Cluster.RollBack(Then));
        Assert.Equal("first", Read());
    }

    [Fact]
    public void A_user_of_one_namespace_reaches_no_data_of_another()
    {
        Cluster.Remove(Set);
        Cluster.Settle();
        var (owner, stranger) = (EditorOf("shop"), EditorOf("default"));

        Assert.Empty(Cluster.List("default", stranger));
        Assert.Throws<ApiException>(() => Cluster.List("shop", stranger));
        Assert.Throws<ApiException>(() => Cluster.List("", stranger));
        Assert.Equal(
            StatusCode.PermissionDenied,
            Assert.Throws<RpcException>(() => Cluster.Adopt(First, "mine", "default", stranger)).StatusCode
        );
        Assert.Equal(
            StatusCode.PermissionDenied,
            Assert.Throws<RpcException>(() => Cluster.Purge(First, stranger)).StatusCode
        );
        Assert.Throws<ApiException>(() => Cluster.Adopt(First, "gift", "default", owner));

        Cluster.ApplyDatabase();
        Write("second");
        var second = Volume;
        Cluster.Adopt(First, caller: owner);
        Assert.Equal(("first", "Released"), (Read(), StateOf(second)));
        Assert.Throws<ApiException>(() => Cluster.Purge(second, owner));
        Assert.Contains("in use", Assert.Throws<RpcException>(() => Cluster.Purge(First)).Message);
        Cluster.Purge(second);
        DeleteShop();
        Assert.Null(StateOf(second));
    }

    [Fact]
    public void Data_of_another_cluster_is_listed_and_adopted_only_by_an_administrator()
    {
        Directory.CreateDirectory(N2.Directories.PathOf("pvc-foreign"));
        File.WriteAllText(N2.FileOf("pvc-foreign"), "foreign");
        N2.Guard.Ledger.Claim(
            "pvc-foreign",
            new("other", "shop", Database, "uid", "uid", long.MaxValue / 4) { Bound = true }
        );
        Cluster.Restore(Then);
        Cluster.Nodes.ForEach(Cluster.Rejoin);

        Assert.Equal(("first", "Foreign"), (Read(), StateOf("pvc-foreign")));
        Assert.Equal(First, Assert.Single(Cluster.List("shop", EditorOf("shop"))).Name);
        Cluster.Adopt("pvc-foreign");
        Assert.Equal("foreign", Read());
    }

    [Fact]
    public void A_volume_of_an_earlier_release_gets_its_identity_without_a_restart()
    {
        var (volume, pod) = (KnownVolume.BoundTo(Then, KeyOf(Database))!, Cluster.Pods.Single());
        Cluster.Commit(
            new Update(
                volume with
                {
                    Metadata = volume.Metadata with { Annotations = new Dictionary<string, string>() },
                }
            )
        );
        Directory.Delete(Path.Combine(N1.Directories.Root, ".identity"), recursive: true);
        N1.Guard.Ledger.Rescan();
        Cluster.Settle();

        var identity = N1.Guard.Ledger.IdentityOf(First)!;
        Assert.Equal(
            (VolumeIdentity.ClusterOf(Then), KeyOf(Database), true),
            (identity.Cluster, identity.ClaimKey(), identity.Bound)
        );
        Assert.Same(pod, Cluster.Pods.Single());
    }

    Caller EditorOf(string @namespace)
    {
        Cluster.Apply(
            $$"""
            apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: {name: editor, namespace: {{@namespace}} }
            rules: [{apiGroups: ["*"], resources: ["*"], verbs: ["*"]}]
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: {name: editor, namespace: {{@namespace}} }
            roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: editor}
            subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: {{@namespace}} }]
            """
        );
        return new(@namespace, []);
    }
}
