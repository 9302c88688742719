using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using static Orchestrator.ControlPlane.Tests.Data.DataCluster;

namespace Orchestrator.ControlPlane.Tests.Data;

/// <summary>The server's disk is reverted without a restore.</summary>
public sealed class RewindTests : DataScenario
{
    readonly DataNode _holder;

    public RewindTests()
    {
        Cluster.InstallRelease();
        Write("later", Uploads);
        _holder = Cluster.NodeOf(Uploads)!;
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10_000)]
    public void A_later_claim_gets_its_data_even_if_the_revision_has_caught_up(int writes)
    {
        Cluster.Rewind(Then with { Revision = Then.Revision + writes });
        Cluster.Rejoin(_holder);
        Cluster.Nodes.ForEach(Cluster.Rejoin);
        Cluster.InstallRelease();

        Assert.Equal(("first", "later"), (Read(), Read(Uploads)));
        Assert.NotNull(Cluster.State.Find(new("Node", "", _holder.Name))!.Annotation(VolumeAnnotations.Rewound));
    }

    [Fact]
    public void A_watermark_proves_one_rewind_and_only_for_its_own_node()
    {
        var real = _holder.Watermark!;
        Assert.Empty(Rewind(_holder, real));
        Cluster.Rewind(Then);
        Assert.NotEmpty(Rewind(_holder, real));
        Assert.Empty(Rewind(Cluster.Nodes.First(node => node != _holder), real));
        Assert.All([0, 5, real.Proof.Length - 1], length =>
            Assert.Empty(Rewind(_holder, new() { Proof = ByteString.CopyFrom(real.Proof.Span[..length]) }))
        );

        Cluster.Rejoin(_holder);
        Assert.Empty(Rewind(_holder, real));
    }

    [Fact]
    public void A_second_restore_of_one_backup_is_no_rewind()
    {
        for (var restores = 0; restores < 2; restores++)
        {
            Cluster.Restore(Then);
            Cluster.Nodes.ForEach(Cluster.Rejoin);
            Assert.Equal("first", Read());
        }

        Assert.Null(Cluster.State.Find(RestoreEpoch.RewindKey));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_that_joined_after_a_restore_tells_a_rewind_from_a_second_restore(bool isRewound)
    {
        Cluster.Restore(Then);
        Cluster.Nodes.ForEach(Cluster.Rejoin);
        Cluster.Settle();
        var snapshot = Cluster.State;
        var late = Cluster.Join();

        if (isRewound)
            Cluster.Rewind(snapshot);
        else
            Cluster.Restore(Then);

        Assert.Equal(isRewound, Rewind(late, late.Watermark!).Count > 0);
        Cluster.Rejoin(N1);
        Assert.Empty(Rewind(late, late.Watermark!));
    }

    IReadOnlyList<Operation> Rewind(DataNode node, Watermark watermark) =>
        Cluster.NewWatermarks().Rewind(Cluster.State, node.Name, watermark, Cluster.GetUtcNow(), () => "uid");
}
