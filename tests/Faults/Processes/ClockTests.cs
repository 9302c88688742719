using Orchestrator.ControlPlane.Tests.Store;
using Orchestrator.StoreHost;
using Xunit.Abstractions;

namespace Orchestrator.Faults.Processes;

/// <summary>A member whose clock is off, or runs at another rate.</summary>
[Collection(ProcessTests.Name)]
public sealed class ClockTests(ITestOutputHelper output)
{
    [Fact]
    public async Task No_clock_of_a_follower_causes_an_election_or_a_wrong_answer()
    {
        // So long that no stall of this machine is taken for what a clock has done. Heartbeats keep their share of it.
        await using var cluster = await StoreProcesses.StartAsync(prepare: process => process.Variables[StoreMemberProgram.ElectionVariable] = "3000");
        var trial = new Trial(cluster, output);
        await trial.RunAsync(async () =>
        {
            var leader = await cluster.LeaderAsync();
            var term = await leader.AskAsync("term");
            var follower = cluster.All.First(process => process != leader);
            foreach (var clock in (string[])["+1h", "-1h", "-30d", "+0 x0.5", "+0 x5"])
            {
                trial.Note($"its clock is {clock}:", follower);
                await follower.KillAsync();
                follower.Clock = clock;
                if (clock.Contains('x', StringComparison.Ordinal)) follower.Variables["FAKETIME_DONT_FAKE_MONOTONIC"] = "0";
                await follower.StartAsync();
                for (var until = trial.Reached + 500; trial.Reached < until;) await trial.WatchedAsync();
                Assert.Equal(term, await leader.AskAsync("term"));
            }
        });
    }
}
