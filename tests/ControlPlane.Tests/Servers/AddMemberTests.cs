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
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(int.MaxValue)]
    public async Task A_joining_server_is_assumed_to_have_the_features_that_all_others_have(int count)
    {
        await using var store = await ScriptedLog.OpenStoreAsync();
        var first = new ServerInfo("s1", $"{store.Self}", "https://127.0.0.1:2", "")
        {
            Features = [.. ServerFeatures.Own.Take(count)],
        };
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
            null!,
            null!,
            null!,
            null!
        ); // no server is called
        var call = new DirectCall();
        call.GetHttpContext().Items[typeof(Identity)] = new Identity(Purpose.Server, "s2", "");

        await service.AddMember(
            new AddMemberRequest
            {
                Name = "s2",
                Raft = "127.0.0.2:1",
                Api = "https://127.0.0.2:2",
            },
            call
        );

        Assert.Equal(first.Features, ServerInfo.All(store.Current)[1].Features);
        Assert.Equal(
            first.Features,
            ServerFeatures.Own.Where(feature => ServerFeatures.AllHave(store.Current, feature))
        );
    }
}
