using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.Model;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Workloads;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Tests.Volumes;

/// <summary>A file that is larger than a transaction is checked as a whole, and applied in steps.</summary>
public sealed class LargeApplyTests : PartialRestoreWorld
{
    const int Maps = 24;

    static readonly string Text = new('x', 500_000);

    [Fact]
    public async Task Its_namespace_comes_first_its_workloads_last_and_the_response_keeps_the_order_of_the_file()
    {
        Resource[] file =
        [
            Parse("apps/v1", "Deployment", "large/web", Workload()),
            .. LargeMaps(),
            Parse("v1", "Namespace", "/large"),
        ];

        var reply = await ApplyAsync(file);

        Assert.Equal(file.Select(each => each.Name), reply.Objects.Select(each => each.Resource.Name));
        Assert.All(reply.Objects, each => Assert.Equal(AppliedObject.Types.Action.Created, each.Action));
        Assert.StartsWith(
            $"{Maps} of kind ConfigMap in namespace large have about ",
            MemoryGuard.LargestIn(State, 8 << 20)
        );
        Assert.Null(MemoryGuard.LargestIn(State, 64 << 20));
        var revisions = In<ConfigMap>("large").ConvertAll(map => map.Metadata.Revision());
        Assert.Equal(Maps, revisions.Count);
        Assert.InRange(Assert.Single(In<Deployment>("large")).Metadata.Revision(), revisions.Min() + 1, long.MaxValue);
        Assert.True(revisions.Max() <= In<Deployment>("large")[0].Metadata.Revision());
        Assert.All((await ApplyAsync(file)).Objects, each =>
            Assert.Equal(AppliedObject.Types.Action.Unchanged, each.Action)
        );
    }

    [Fact]
    public async Task A_mistake_in_its_last_object_leaves_nothing_applied()
    {
        var before = State.Revision;
        Resource[] file =
        [
            Parse("v1", "Namespace", "/large"),
            .. LargeMaps(),
            Parse("v1", "ConfigMap", "missing/last"),
        ];
        await Assert.ThrowsAsync<RpcException>(() => ApplyAsync(file));
        Assert.Equal(before, State.Revision);
    }

    static IEnumerable<Resource> LargeMaps() =>
        Enumerable
            .Range(0, Maps)
            .Select(each => Parse("v1", "ConfigMap", $"large/map-{each}", $"'data':{{'text':'{Text}'}}"));

    async Task<ApplyReply> ApplyAsync(IEnumerable<Resource> file) =>
        await new Contracts.Cluster.ClusterClient(
            Servers.Channel(Servers.Authority.Give(UserRecord.AdminIdentity(State)))
        ).ApplyAsync(new() { Objects = { file.Select(each => ByteString.CopyFrom(ModelJson.Encode(each))) } });
}
