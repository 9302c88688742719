using System.Diagnostics;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using Xunit.Abstractions;

namespace Orchestrator.Cluster.Replication;

/// <summary>Seeded faults under PostgreSQL on a replicated claim. ORCH_FAULTS=NAME,NAME chooses them.</summary>
public sealed class ReplicationFaultTests(ITestOutputHelper output)
{
    /// <summary>Room for a released volume beside a standby, below the thresholds of disk pressure.</summary>
    const int DiskMebibytes = 8192;

    /// <summary>The quick run has the first two.</summary>
    const int QuickRounds = 2;

    static readonly OrderedDictionary<string, Func<ReplicationFaults, Task>> Faults = new()
    {
        ["drain"] = faults => faults.DrainAsync(),
        ["primary-power"] = faults => faults.PrimaryPowerLossAsync(adopt: false),
        ["adopt"] = faults => faults.PrimaryPowerLossAsync(adopt: true),
        ["standby-power"] = faults => faults.StandbyPowerLossAsync(),
        ["both-power"] = faults => faults.PowerLossOfBothAsync(),
        ["primary-cable"] = faults => faults.PrimaryCableCutAsync(),
        ["standby-cable"] = faults => faults.StandbyCableCutAsync(),
        ["primary-disk"] = faults => faults.PrimaryDiskFullAsync(),
        ["standby-disk"] = faults => faults.StandbyDiskFullAsync(),
        ["standby-image"] = faults => faults.StandbyImageFullAsync(),
        ["leader"] = faults => faults.LeaderChangeAsync(),
        ["automatic"] = faults => faults.AutomaticPromotionAsync(),
    };

    readonly Stopwatch _elapsed = Stopwatch.StartNew();

    [Fact]
    public async Task A_standby_takes_over_after_each_fault_with_every_commit_before_its_reported_time()
    {
        Random random = new(Cases.Seed);
        var rounds = Environment.GetEnvironmentVariable("ORCH_FAULTS")?.Split(',')
            ?? [.. Schedule(random).Take(Cases.Or(QuickRounds, 20))];
        Log($"ORCH_SEED={Cases.Seed}: {string.Join(',', rounds)}");
        await using var cluster = await TestCluster.StartPreparedAsync(3, [], host =>
            host.MountLossyDiskAsync(DiskMebibytes)
        );
        await using var database = await ReplicatedDatabase.StartAsync(cluster, cluster.Hosts[random.Next(3)], Log);
        ReplicationFaults faults = new(cluster, database, random, Log);
        try
        {
            await database.CatchUpAsync();
            foreach (var (round, name) in rounds.Index())
            {
                Log(
                    $"round {round + 1}, {name}: primary {database.Primary.Node}, standby {database.Standby.Node}, leader {(await cluster.SomeLeaderAsync()).Name}"
                );
                await Faults[name](faults);
            }

            Log($"{rounds.Length} rounds passed");
        }
        catch
        {
            await KeepEvidenceAsync(cluster);
            throw;
        }
    }

    /// <summary>Every fault comes once before any is repeated.</summary>
    static IEnumerable<string> Schedule(Random random)
    {
        for (var inOrder = QuickRounds; ; inOrder = 0)
        {
            var names = Faults.Keys.ToArray();
            random.Shuffle(names.AsSpan(inOrder));
            foreach (var name in names)
                yield return name;
        }
    }

    async Task KeepEvidenceAsync(TestCluster cluster)
    {
        var directory = Directory
            .CreateDirectory(RepoRoot.Below("artifacts", "replication-faults", cluster.Lan.Id))
            .FullName;
        Log($"failed; the logs are in {directory}");
        foreach (var host in cluster.Hosts)
            await File.WriteAllTextAsync($"{directory}/{host.Name}.log", host.LogText());
        foreach (
            var command in (string[])
                ["volume list", "status", "get pods -o wide", "get events", "get pv,pvc -o yaml", "logs postgres-0"]
        )
        {
            var result = await cluster.TryOrchAsync(command.Split(' '));
            await File.AppendAllTextAsync(
                $"{directory}/state.txt",
                $"$ orch {command}\n{result.Output}{result.Error}\n"
            );
        }
    }

    void Log(string text) =>
        output.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {_elapsed.Elapsed.TotalSeconds, 5:0} s  {text}");
}
