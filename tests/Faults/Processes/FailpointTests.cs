using Orchestrator.ControlPlane.Tests.Store;
using Orchestrator.Store;
using Orchestrator.Testing;
using Xunit.Abstractions;

namespace Orchestrator.Faults.Processes;

/// <summary>Three servers, one of which stops, hangs or meets a failing disk at each of the store's named places in turn, under clients and watchers.</summary>
[Collection(ProcessTests.Name)]
public sealed class FailpointTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("panic", 0)]
    [InlineData("sleep", 1)]
    [InlineData("error", 2)]
    public async Task Nothing_is_lost_wherever_a_member_meets(string what, int row)
    {
        await using var cluster = await StoreProcesses.StartAsync(snapshotEvery: 20);
        var trial = new Trial(cluster, output, Cases.Seed);
        var places = new Places(cluster, trial);
        await trial.RunAsync(async () =>
        {
            foreach (var place in Cases.Share(Enum.GetValues<Failpoint>(), row, rows: 3)) await places.RunAsync(place, what);
        });
        Figures.Note("runs through all failpoints");
    }
}
