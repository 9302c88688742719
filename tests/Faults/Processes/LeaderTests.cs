using Orchestrator.ControlPlane.Tests.Store;
using Orchestrator.Testing;
using Xunit.Abstractions;

namespace Orchestrator.Faults.Processes;

/// <summary>What a leader's death costs nobody, many times, while much is written and watched. ORCH_CASES says how many leaders are killed, ORCH_CHANGES how much is watched, ORCH_OPERATIONS how much is asked at the least, ORCH_SERVERS how many members there are.</summary>
[Collection(ProcessTests.Name)]
public sealed class LeaderTests(ITestOutputHelper output)
{
    /// <summary>Objects that are written at a time.</summary>
    const int Bulk = 250;

    /// <summary>More than come while a member is away, far fewer than come in all.</summary>
    static readonly int History = Cases.Full ? 10_000 : 5_000;

    static int Kills => Cases.Or(3, 50);

    static long Changes => Trial.Number("ORCH_CHANGES") ?? (Cases.Full ? 1_000_000 : 20_000);

    static int Operations => Trial.Number("ORCH_OPERATIONS") ?? 0;

    [Fact]
    public async Task Nothing_is_lost_stale_or_done_twice_while_leaders_die_and_many_changes_are_watched()
    {
        await using var cluster = await StoreProcesses.StartAsync(snapshotEvery: 200, history: History, count: Trial.Number("ORCH_SERVERS") ?? 3);
        var trial = new Trial(cluster, output) { Rate = null };
        await trial.RunAsync(
            async () =>
            {
                for (var killed = 0; killed < Kills; killed++)
                {
                    var leader = await cluster.LeaderAsync();
                    trial.Note("kill", leader);
                    await leader.KillAsync();
                    await trial.ProgressAsync();
                    await leader.StartAsync();
                }

                while (trial.Changes < Changes || trial.Operations < Operations || trial.Reached <= History) await trial.WatchedAsync();
            },
            (Bulk, Changes));
        Figures.Note("leaders killed", Kills);
        foreach (var member in cluster.All)
            Assert.StartsWith("error CompactedException", await member.Send("follow", "0").ReadAsync(), StringComparison.Ordinal);
    }
}
