using System.Diagnostics;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Bench;

/// <summary>A host is cut off from the others: how long until everything runs elsewhere. Not the leader: what losing that costs is elections's.</summary>
static class Losses
{
    const int Replicas = 6;

    const string Service = "lost";

    const double MissedGoalSeconds = 3, RarelyMissedGoalSeconds = 5, GoalSeconds = 4, RareGoalSeconds = 10;

    /// <param name="candidates">Ours, and perhaps a peer.</param>
    public static async Task<IReadOnlyList<Result>> MeasureAsync(IReadOnlyList<Candidate> candidates, int rounds)
    {
        var times = candidates.ToDictionary(candidate => candidate, _ => new List<Loss>());
        foreach (var candidate in candidates)
        {
            await candidate.ReadyAsync();
            await candidate.DeployAsync(Service, Replicas);
            await candidate.UntilAsync(() => Candidate.Running(Service, candidate.Lan.Hosts) == Replicas);
        }

        for (var round = 1; round <= rounds; round++)
        {
            foreach (var candidate in candidates)
            {
                var took = await OnceAsync(candidate);
                times[candidate].Add(took);
                Console.WriteLine($"round {round}, {candidate.Name}: missed after {took.Missed:0.00} s, replaced after {took.Replaced:0.00} s");
            }
        }

        foreach (var candidate in candidates) await candidate.RemoveAsync(Service);
        return
        [
            Row("it is known not to be ready, p50", each => each.Missed, Median, MissedGoalSeconds),
            Row("it is known not to be ready, p99", each => each.Missed, Rare, RarelyMissedGoalSeconds),
            Row($"all {Replicas} replicas run elsewhere, p50", each => each.Replaced, Median, GoalSeconds),
            Row($"all {Replicas} replicas run elsewhere, p99", each => each.Replaced, Rare, RareGoalSeconds),
        ];

        Result Row(string until, Func<Loss, double> seconds, Func<IEnumerable<double>, double> figure, double goal) =>
            new($"host cut off: until {until}", figure(times[candidates[0]].Select(seconds)), "s", candidates is [_, var peer] ? figure(times[peer].Select(seconds)) : null, goal);
    }

    static async Task<Loss> OnceAsync(Candidate candidate)
    {
        while (true)
        {
            var leader = await candidate.ReadyAsync();
            await Task.Delay(TimeSpan.FromMilliseconds(1000 + Random.Shared.Next(1000))); // so that it does not fall on the same moment of a beat
            var lost = candidate.Lan.Hosts.Where(host => host != leader).MaxBy(host => Candidate.Running(Service, [host]))!; // there are two
            if (Candidate.Running(Service, [lost]) > 0) return await CutOffAsync(candidate, lost, () => candidate.MissedAsync(lost, leader));

            // All run beside the leader, and a host that has nothing is replaced in no time.
            await CutOffAsync(candidate, leader, () => Task.CompletedTask);
        }
    }

    static async Task<Loss> CutOffAsync(Candidate candidate, LanHost lost, Func<Task> missed)
    {
        var others = candidate.Lan.Hosts.Where(host => host != lost).ToList();
        await candidate.Lan.ConnectAsync(lost, connected: false);
        var clock = Stopwatch.StartNew();
        var replaced = candidate.UntilAsync(() => Candidate.Running(Service, others) == Replicas);
        await missed();
        var took = new Loss(clock.Elapsed.TotalSeconds, (await replaced).TotalSeconds);
        await candidate.Lan.ConnectAsync(lost, connected: true);
        await candidate.ReadyAsync();
        await candidate.UntilAsync(() => Candidate.Running(Service, candidate.Lan.Hosts) == Replicas); // the surplus has stopped: our substitutes, or Swarm's originals
        return took;
    }

    internal static double Median(IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    /// <summary>The 99th percentile; of a hundred or fewer, the largest.</summary>
    static double Rare(IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        return sorted[sorted.Length * 99 / 100];
    }

    /// <summary>In seconds from the cut.</summary>
    sealed record Loss(double Missed, double Replaced);
}
