using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.Testing;

namespace Orchestrator.ControlPlane.Tests.Servers;

public sealed class AddMemberTests
{
    [Fact]
    public async Task A_server_joins_from_the_previous_release_but_not_from_an_older_one()
    {
        await using var store = await ScriptedLog.OpenStoreAsync();
        var first = new ServerInfo("s1", $"{store.Self}", "https://127.0.0.1:2", "0.5.0");
        await store.WriteAsync(
            new Command("first", DateTimeOffset.UtcNow, "s1") { Operations = [new Create(first.ToRecord())] }
        );
        var options = new ControlPlaneOptions(first.Name, new Uri(first.Api));
        var service = new MaintenanceService(
            store,
            null!,
            options,
            TimeProvider.System,
            NullLogger<MaintenanceService>.Instance,
            null!
        ); // no server is called
        var call = new DirectCall();
        call.GetHttpContext().Items[typeof(Identity)] = new Identity(Purpose.Server, "s2", "");

        AddMemberRequest request = new()
        {
            Name = "s2",
            Raft = "127.0.0.2:1",
            Api = "https://127.0.0.2:2",
            Version = "0.3.0",
        };

        var refusal = await Assert.ThrowsAsync<RpcException>(() => service.AddMember(request, call));
        Assert.StartsWith(
            "server s2 runs 0.3.0, and release 0.5 runs only beside 0.4",
            refusal.Status.Detail,
            StringComparison.Ordinal
        );
        Assert.True(ClusterVersion.IsCurrent(store.Current));

        request.Version = "0.4.0+0598ea7c";
        await service.AddMember(request, call);
        Assert.False(ClusterVersion.IsCurrent(store.Current));
        Assert.Equal(19, ServerInfo.All(store.Current)[1].Features?.Count); // or it would turn them off
    }

    [Fact]
    public void The_cluster_version_is_that_of_the_build() =>
        Assert.StartsWith($"{ClusterVersion.Own}.", BuildInfo.Version, StringComparison.Ordinal);
}
