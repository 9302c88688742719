using System.Diagnostics;
using System.Globalization;
using Orchestrator.ControlPlane.Tests.Store;
using Orchestrator.StoreHost;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using Xunit.Abstractions;

namespace Orchestrator.Faults.Processes;

/// <summary>Disks that take half a second for each flush, under clients and watchers.</summary>
[Collection(ProcessTests.Name)]
public sealed class SlowDiskTests(ITestOutputHelper output) : IDisposable
{
    const string Switch = "SLOW_DISK";

    readonly TempDirectory _temp = new();

    public void Dispose() => _temp.Dispose();

    [Fact]
    public async Task A_leader_whose_disk_gets_slow_is_replaced_and_does_not_come_back()
    {
        await using var cluster = await StartAsync(electionTimeout: "200");
        var trial = new Trial(cluster, output);
        await trial.RunAsync(async () =>
        {
            var slow = await cluster.LeaderAsync();
            await File.WriteAllTextAsync(slow.Variables[Switch], "");
            await Eventually.HoldsAsync(async () => await cluster.LeaderAsync() != slow, "another leader", trial.Known);
            var (since, term) = (Stopwatch.StartNew(), await TermAsync(cluster));
            for (var left = Cases.Or(3); left > 0; left--)
            {
                await trial.ProgressAsync();
                var leader = await cluster.LeaderAsync();
                trial.Note($"leads in term {await leader.AskAsync("term")}:", leader);
                Assert.NotSame(slow, leader);
            }

            Figures.Note("seconds beside a slow disk", since.Elapsed.TotalSeconds);
            Figures.Note("elections a minute beside a slow disk", (await TermAsync(cluster) - term) / since.Elapsed.TotalMinutes);
            File.Delete(slow.Variables[Switch]);
        });
    }

    [Fact]
    public async Task With_a_longer_election_timeout_a_cluster_of_slow_disks_elects_a_leader_and_keeps_it()
    {
        await using var cluster = await StartAsync(electionTimeout: "4000");
        var first = await cluster.LeaderAsync();
        foreach (var process in cluster.All) await File.WriteAllTextAsync(process.Variables[Switch], "");
        await first.KillAsync();
        var leader = await cluster.LeaderAsync();
        var term = await leader.AskAsync("term");
        for (var i = 0; i < 10; i++) Assert.StartsWith("ok", await leader.AskAsync("write", $"slow-{i}"), StringComparison.Ordinal);
        Assert.Equal(term, await leader.AskAsync("term"));
    }

    static async Task<long> TermAsync(StoreProcesses cluster) => long.Parse(await (await cluster.LeaderAsync()).AskAsync("term"), CultureInfo.InvariantCulture);

    async Task<StoreProcesses> StartAsync(string electionTimeout)
    {
        await Shell.RunAsync("gcc", "-shared", "-fPIC", "-o", _temp["slow-disk.so"], RepoRoot.Below("tests", "Faults", "Processes", "slow-disk.c"));
        return await StoreProcesses.StartAsync(prepare: process =>
        {
            process.Variables["LD_PRELOAD"] = _temp["slow-disk.so"];
            process.Variables[Switch] = _temp[$"slow-{Guid.NewGuid():N}"];
            process.Variables[StoreMemberProgram.ElectionVariable] = electionTimeout;
        });
    }
}
