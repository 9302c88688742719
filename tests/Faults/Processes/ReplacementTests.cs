using Orchestrator.ControlPlane.Tests.Store;
using Orchestrator.Testing;
using Xunit.Abstractions;

namespace Orchestrator.Faults.Processes;

/// <summary>Members lose their disks, are removed and join anew, under clients and watchers. ORCH_CASES says how many.</summary>
[Collection(ProcessTests.Name)]
public sealed class ReplacementTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Nothing_is_lost_while_members_are_replaced_and_the_leader_dies_in_the_middle_of_each_change()
    {
        await using var cluster = await StoreProcesses.StartAsync(snapshotEvery: 200, count: 4);
        var trial = new Trial(cluster, output);
        var random = new Random(trial.Seed);
        var members = new Members(cluster, trial);
        await trial.RunAsync(async () =>
        {
            for (var left = Cases.Or(2, 10); left > 0; left--) await members.ReplaceAsync(cluster.All[random.Next(cluster.All.Length)], KillDuringAsync);
        });

        async Task KillDuringAsync(string verb, string port)
        {
            var leader = await cluster.LeaderAsync();
            var change = leader.AskAsync(verb, port);
            for (var steps = random.Next(4); steps > 0 && !change.IsCompleted; steps--) await trial.WriteAsync(leader);
            trial.Note($"{verb}, and kill", leader);
            await leader.KillAsync();
            await leader.StartAsync();
            await trial.ProgressAsync();
            Figures.Note("changes of the members");
        }
    }
}
