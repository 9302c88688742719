using System.Globalization;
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
        await trial.RunAsync(async () =>
        {
            for (var left = Trial.Number("ORCH_CASES") ?? 10; left > 0; left--)
            {
                var number = random.Next(cluster.All.Length);
                var lost = cluster.All[number];
                trial.Note("loses its disk:", lost);
                await lost.KillAsync();
                Directory.Delete(cluster.DirectoryOf(number), recursive: true);
                await ChangeAsync("remove", number, members: 3);
                lost.Variables[StoreProcess.JoinVariable] = "1";
                await lost.StartAsync();
                await ChangeAsync("add", number, members: 4);
            }
        });

        async Task ChangeAsync(string verb, int number, int members)
        {
            var port = cluster.RaftPorts[number].ToString(CultureInfo.InvariantCulture);
            var leader = await cluster.LeaderAsync();
            var change = leader.AskAsync(verb, port);
            for (var steps = random.Next(4); steps > 0 && !change.IsCompleted; steps--) await trial.WriteAsync(leader);
            trial.Note($"{verb}, and kill", leader);
            await leader.KillAsync();
            await leader.StartAsync();
            await trial.ProgressAsync();
            await Eventually.HoldsAsync(async () => await leader.AskAsync(verb, port) == "ok", $"{verb} {port}", trial.Known);
            foreach (var process in cluster.All.Where(process => process.Runs))
                await Eventually.HoldsAsync(async () => (await process.AskAsync("members")).Split(',').Length == members, $"all know of {members} members", trial.Known);
        }
    }
}
