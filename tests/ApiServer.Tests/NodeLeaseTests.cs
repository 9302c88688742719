using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests;

public sealed class NodeLeaseTests
{
    const string Leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";

    readonly MinuteClock _clock = new();

    [Fact]
    public async Task A_Lease_is_fresh_while_its_node_lives_and_is_written_only_for_readers()
    {
        await using var server = await TestApiServer.StartAsync(configure: services =>
            services.AddSingleton<TimeProvider>(_clock)
        );
        await server.Api.CreateNamespaceAsync("kube-node-lease");
        await server.WriteAsync(
            new OpenSession(NodeOf("a", ConditionStatus.True)),
            new OpenSession(NodeOf("b", ConditionStatus.True)),
            new Create(NodeOf("virtual", ConditionStatus.True))
        );
        await server.Api.GetAsync("/apis/coordination.k8s.io/v1/namespaces/default/leases");
        Assert.Empty(server.Store.Current.All<Resource>(TransientKinds.Lease));

        var revision = server.Store.Current.Revision;
        Assert.Equal("a-uid", (await server.Api.GetAsync($"{Leases}/a")).At("metadata.ownerReferences.0.uid"));
        Assert.Equal([("a", At(0)), ("b", At(0))], await ListAsync());
        Assert.Equal(revision + 1, server.Store.Current.Revision);

        _clock.Minute = 1;
        await server.WriteAsync(new UpdateStatus(NodeOf("b", ConditionStatus.Unknown, epoch: revision)));
        _clock.Minute = 7;
        Assert.Equal([("a", At(7)), ("b", At(1))], await ListAsync());
        Assert.Equal(
            ["2030-01-01T00:05:00Z", "2030-01-01T00:01:00Z", null],
            (await server.Api.GetAsync("/api/v1/nodes"))
                .ObjectsIn("items")
                .Select(each => each.At("status.conditions.0.lastHeartbeatTime"))
        );

        using var watch = await server.Api.WatchAsync($"{Leases}?watch=true&fieldSelector=metadata.name=a");
        Assert.Equal("ADDED", (await watch.NextAsync()).Type);
        _clock.Minute = 8;
        var (type, renewed) = await watch.NextAsync();
        Assert.Equal(("MODIFIED", At(8)), (type, renewed.At("spec.renewTime")));

        async Task<IEnumerable<(string?, string?)>> ListAsync() =>
            (await server.Api.GetAsync(Leases))
                .ObjectsIn("items")
                .Select(each => (each.At("spec.holderIdentity"), each.At("spec.renewTime")));
    }

    static string At(int minute) => $"2030-01-01T00:0{minute}:00.000000Z";

    Node NodeOf(string name, ConditionStatus ready, long epoch = 0) =>
        new()
        {
            Metadata = new() { Name = name, Uid = $"{name}-uid" },
            Status = new()
            {
                SessionEpoch = epoch,
                Conditions =
                [
                    new()
                    {
                        Type = NodeConditions.Ready,
                        Status = ready,
                        LastTransitionTime = _clock.GetUtcNow(),
                    },
                ],
            },
        };

    sealed class MinuteClock : TimeProvider
    {
        public int Minute { get; set; }

        public override DateTimeOffset GetUtcNow() => new(2030, 1, 1, 0, Minute, 0, TimeSpan.Zero);
    }
}
