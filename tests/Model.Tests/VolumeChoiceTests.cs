using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Values;

namespace Orchestrator.Model.Tests;

/// <summary>Whose files a claim gets to see.</summary>
public sealed class VolumeChoiceTests
{
    static readonly PersistentVolumeClaim Claim = new() { Metadata = new ObjectMeta { Name = "data", Namespace = "shop", Uid = "new" } };

    [Theory]
    [InlineData("shop", "old", ReclaimPolicy.Retain, null)]
    [InlineData("shop", "old", ReclaimPolicy.Delete, "volume pvc-disk is being deleted")]
    [InlineData("bank", "old", ReclaimPolicy.Retain, "volume pvc-disk has data of namespace bank; remove its claimRef to release it")]
    [InlineData("bank", null, ReclaimPolicy.Retain, "volume pvc-disk is reserved for bank/data")]
    [InlineData("shop", null, ReclaimPolicy.Retain, null)]
    public void A_named_volume_is_had_only_when_it_was_kept_for_the_namespace(string @namespace, string? uid, ReclaimPolicy policy, string? refusal)
    {
        var volume = Volume("pvc-disk", new() { PersistentVolumeReclaimPolicy = policy, ClaimRef = new() { Namespace = @namespace, Name = "data", Uid = uid } });
        var provisioned = volume with { Spec = volume.Spec with { Local = null } };
        Assert.Equal(refusal, VolumeChoice.Refusal(ClusterState.Empty.With(provisioned).With(Claim), Claim, "pvc-disk"));
    }

    [Fact]
    public void A_claim_is_offered_what_is_reserved_for_it_and_nothing_else() =>
        Assert.Equal(["mine"], Offered(Claim, Volume("free", new()), Volume("mine", new() { ClaimRef = new() { Namespace = "shop", Name = "data" } })));

    [Fact]
    public void It_is_offered_none_of_another_class_or_that_another_claim_names()
    {
        var other = (Claim with { Metadata = Claim.Metadata with { Name = "other" } }).On("named", null);
        Assert.Equal(["free"], Offered(Claim, Volume("free", new()), Volume("fast", new() { StorageClassName = "fast" }), Volume("named", new()), other));
    }

    [Fact]
    public void One_with_a_selector_gets_only_a_volume_with_those_labels()
    {
        Dictionary<string, string> labels = new() { ["disk"] = "ssd" };
        var choosy = Claim with { Spec = new() { Selector = new LabelSelector { MatchLabels = labels } } };
        Assert.Equal(["ssd"], Offered(choosy, Volume("free", new()), Volume("ssd", new()) with { Metadata = new() { Name = "ssd", Labels = labels } }));
        Assert.False(VolumeChoice.CanBeProvisioned(ClusterState.Empty, choosy));
    }

    static IEnumerable<string> Offered(PersistentVolumeClaim claim, params Resource[] there) =>
        VolumeChoice.Offered(there.Aggregate(ClusterState.Empty, (state, each) => state.With(each)), claim).Select(volume => volume.Name);

    static PersistentVolume Volume(string name, PersistentVolumeSpec spec) => new() { Metadata = new() { Name = name }, Spec = spec with { Local = new() { Path = "/mnt/disk" }, NodeAffinity = OneNode } };

    static VolumeNodeAffinity OneNode => new()
    {
        Required = new() { NodeSelectorTerms = [new() { MatchExpressions = [new() { Key = PersistentVolume.Hostname, Operator = Model.Pods.NodeSelectorOperator.In, Values = ["n1"] }] }] },
    };

    [Fact]
    public void A_volume_that_no_node_can_mount_is_never_offered()
    {
        var local = Volume("local", new());
        var anywhere = Volume("anywhere", new()) with { Spec = local.Spec with { NodeAffinity = null } };
        var remote = Volume("pvc-remote", new()) with { Spec = local.Spec with { Local = null, OtherFields = new() { ["cephfs"] = System.Text.Json.JsonElement.Parse("{}") } } };
        Assert.Equal(["local"], Offered(Claim, local, anywhere, remote));
    }
}
