using Grpc.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using static Orchestrator.ControlPlane.Tests.Data.DataCluster;

namespace Orchestrator.ControlPlane.Tests.Data;

/// <summary>The next namespace of a name is another owner.</summary>
public sealed class DataOwnerTests : DataScenario
{
    const string Access = """
        {apiVersion: v1, kind: Namespace, metadata: {name: shop}}
        ---
        {apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: all, namespace: shop}, rules: [{apiGroups: ["*"], resources: ["*"], verbs: ["*"]}]}
        ---
        {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: bob, namespace: shop}, roleRef: {kind: Role, name: all}, subjects: [{kind: User, name: bob}]}
        """;

    static readonly Caller Bob = new("bob", []);

    [Fact]
    public void A_later_namespace_neither_sees_nor_adopts_nor_purges_the_trash_without_a_grant()
    {
        DeleteShop();
        Cluster.Apply(Access);

        Assert.Empty(Cluster.List("shop", Bob));
        Assert.Throws<RpcException>(() => Cluster.Adopt(First, "found", caller: Bob));
        Assert.Throws<RpcException>(() => Cluster.Purge(First, Bob));
        Assert.Contains("of an earlier namespace", Assert.Single(Cluster.List("shop")).Note);

        Grant();
        Cluster.Adopt(First, caller: Bob);
        Cluster.ApplyDatabase();
        Assert.Equal("first", Read());
    }

    [Fact]
    public void A_later_namespace_gets_a_retained_volume_neither_by_its_name_nor_by_a_rollback()
    {
        Cluster.InstallRelease("local-path");
        Write("payroll", Uploads);
        var retained = Cluster.Claim(Uploads)!.Spec.VolumeName;
        DeleteShop();
        Cluster.Apply(Access);
        Cluster.Apply(
            $$"""{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: uploads, namespace: shop}, spec: {volumeName: {{retained}}, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi} } } }"""
        );
        Cluster.InstallRelease();
        AssertRefused();

        Cluster.Request(draft => draft.Add(new Update(Cluster.Claim(Uploads)!.On(retained, N1.Name))), Bob);
        Assert.False(Cluster.Claim(Uploads)!.IsBound());

        var asked = Cluster.State;
        Cluster.Remove(KeyOf(Uploads));
        Cluster.Settle();
        Cluster.RollBack(asked);
        AssertRefused();

        Grant();
        Assert.Equal("payroll", Read(Uploads));

        void AssertRefused()
        {
            Assert.StartsWith("waits", Read(Uploads));
            Assert.Contains(
                "of an earlier namespace",
                VolumeChoice.Refusal(Cluster.State, Cluster.Claim(Uploads)!, retained!)
            );
        }
    }

    [Fact]
    public void A_cluster_restore_gives_neither_namespace_the_data_of_the_other()
    {
        DeleteShop();
        var without = Cluster.State;
        Cluster.ApplyDatabase();
        Write("of the later team");

        Cluster.Restore(Then);
        Cluster.Nodes.ForEach(Cluster.Rejoin);
        Assert.Equal("first", Read());

        Cluster.Restore(without);
        Cluster.Nodes.ForEach(Cluster.Rejoin);
        Cluster.ApplyDatabase();
        Assert.Contains("has surviving data in an earlier namespace", Read());
    }

    [Fact]
    public void A_namespace_that_is_rolled_back_stays_the_owner()
    {
        var owner = DataOwners.IdOf(Then, "shop");
        DeleteShop();
        Cluster.RollBack(Then);

        Assert.Equal("first", Read());
        Assert.NotEqual(owner, Cluster.State.Find(Shop)!.Metadata.Uid);
        Assert.True(DataOwners.Owns(Cluster.State, "shop", owner));
    }

    [Fact]
    public void A_manifest_cannot_claim_to_be_the_earlier_namespace()
    {
        var owner = DataOwners.IdOf(Then, "shop");
        DeleteShop();
        Cluster.Apply(
            $$"""{apiVersion: v1, kind: Namespace, metadata: {name: shop, annotations: { {{DataOwners.Owner}}: "{{owner}}" } } }"""
        );
        Cluster.Request(draft =>
            draft.Add(new Update(DataOwners.With(Cluster.State.Find(Shop)!, DataOwners.Owner, owner)))
        );

        Assert.False(DataOwners.Owns(Cluster.State, "shop", owner));
    }

    [Fact]
    public void The_upgrade_gives_data_without_an_owner_to_the_namespaces_of_that_time()
    {
        Cluster.Commit(new Create(DataOwners.Migration(Cluster.State)!));
        Assert.Null(DataOwners.Migration(Cluster.State));
        Assert.True(DataOwners.Owns(Cluster.State, "shop", null));

        DeleteShop();
        Cluster.Apply(Access);
        Assert.False(DataOwners.Owns(Cluster.State, "shop", null));

        DeleteShop();
        Cluster.RollBack(Then);
        Assert.True(DataOwners.Owns(Cluster.State, "shop", null));
    }

    [Theory]
    [InlineData("orch-replicate", "StorageClass orch-replicate does not exist")]
    [InlineData("longhorn", "provisioner driver.longhorn.io of StorageClass longhorn is not installed")]
    public void A_claim_waits_for_its_class(string storageClass, string reason)
    {
        Cluster.Apply(
            "{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: longhorn}, provisioner: driver.longhorn.io}"
        );
        Cluster.InstallRelease(storageClass);

        Assert.Contains(reason, Read(Uploads));
        Assert.Null(Cluster.Claim(Uploads)!.Spec.VolumeName);
    }

    [Fact]
    public void A_bound_claim_outlives_its_class_and_survives_a_rollback_without_it()
    {
        Cluster.Remove(new ResourceKey(StorageClass.KindName, "", "delete"), Cluster.Pods.Single().Key);
        Assert.Equal("first", Read());

        DeleteShop();
        Cluster.RollBack(Then);
        Assert.Equal("first", Read());
    }

    void Grant() =>
        Cluster.Request(draft =>
            draft.Add(new Update(DataOwners.With(Cluster.State.Find(Shop)!, DataOwners.Inherit, "true")))
        );
}
