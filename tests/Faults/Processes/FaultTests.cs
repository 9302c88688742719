using Orchestrator.ControlPlane.Tests.Store;
using Orchestrator.StoreHost;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using Xunit.Abstractions;

namespace Orchestrator.Faults.Processes;

/// <summary>
/// Three and five servers in processes of their own, each on a host of its own with a real log, while a nemesis is at them. ORCH_SEED
/// repeats a run's choices. The history is left in the temporary directory when something is found.
/// </summary>
[Collection(ProcessTests.Name)]
public sealed class FaultTests(ITestOutputHelper output)
{
    const int Operations = 5_000;

    /// <summary>Every fault comes once, in a full run for each size. ORCH_CASES says to how many histories they are dealt, each of a new cluster.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public async Task Nothing_is_lost_stale_or_done_twice_whatever_befalls_members_links_and_disks(int servers)
    {
        output.WriteLine($"ORCH_SEED={Cases.Seed}");
        var random = new Random(Cases.Seed);
        var share = Cases.Share(Nemesis.Faults, row: servers == 3 ? 0 : 1, rows: 2);
        foreach (var faults in share.OrderBy(_ => random.Next()).Index().GroupBy(each => each.Index % Cases.Or(1, 5), each => each.Item))
        {
            await RunAsync(servers, random, rate: 1_000, async (trial, nemesis) =>
            {
                foreach (var fault in faults)
                {
                    await trial.OperationsAsync(trial.Operations + random.Next(Operations / (faults.Count() + 1)));
                    await nemesis.BringAsync(fault);
                }

                await trial.OperationsAsync(Operations);
            });
            Figures.Note("histories under the nemesis");
        }
    }

    [Fact]
    public Task Nothing_is_lost_when_all_lose_their_power_each_at_a_time_of_its_own() => RunAsync(servers: 3, Random.Shared, rate: 400, async (trial, nemesis) =>
    {
        for (var left = Cases.Or(2, 10); left > 0; left--) await nemesis.BringAsync(Nemesis.Blackout);
        Assert.DoesNotContain("damaged", trial.Known(), StringComparison.Ordinal);
        Figures.Note("power cuts of all members", Cases.Or(2, 10));
    });

    async Task RunAsync(int servers, Random random, int rate, Func<Trial, Nemesis, Task> harm)
    {
        await using var lan = await Lan.MakeAsync(servers);
        await using var cluster = await StoreProcesses.StartAsync(
            snapshotEvery: random.Next(50, 101), count: servers, lan: lan, prepare: process => process.Variables[StoreMemberProgram.EagerSnapshotsVariable] = "1");
        var trial = new Trial(cluster, output, random.Next()) { Rate = rate };
        await trial.RunAsync(() => harm(trial, new Nemesis(cluster, lan, trial)));
    }
}
