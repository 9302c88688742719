using System.Diagnostics;

namespace Orchestrator.Bench;

/// <summary>One replica becomes a hundred on one host: how many a second, and what each costs in memory beside itself.</summary>
static class Growth
{
    const int Replicas = 100;

    const string Service = "growing-up";

    const double RateGoal = 10, MemoryGoal = 1;

    const double BytesPerMegabyte = 1 << 20;

    public static async Task<IReadOnlyList<Result>> MeasureAsync(IReadOnlyList<Candidate> candidates, int rounds)
    {
        List<Grown> own = [], peer = [];
        for (var round = 0; round < rounds; round++)
        {
            own.Add(await OnceAsync(candidates[0]));
            peer.Add(await OnceAsync(candidates[1]));
        }

        var (rate, peers) = (Losses.Median(own.Select(each => each.Rate)), Losses.Median(peer.Select(each => each.Rate)));
        return
        [
            new Result("1 -> 100 replicas on one host, the first time", own[0].Rate, "replicas/s", peer[0].Rate),
            new Result("1 -> 100 replicas on one host, p50", rate, "replicas/s", peers),
            new Result("1 -> 100 replicas on one host, of the peer's rate", rate / peers, "ratio", 1, Least: RateGoal),
            new Result("memory of the shim for each container", own[0].Shims, "MiB", peer[0].Shims, MemoryGoal),
            new Result("memory of the daemons for each further container", own[0].Daemons, "MiB", peer[0].Daemons),
        ];
    }

    static async Task<Grown> OnceAsync(Candidate candidate)
    {
        const double More = Replicas - 1;
        var leader = await candidate.ReadyAsync();
        var host = candidate.Lan.Hosts.First(each => each != leader);
        await candidate.DeployAsync(Service, 1, host);
        await candidate.UntilAsync(() => Candidate.Running(Service, [host]) == 1);
        await Task.Delay(TimeSpan.FromSeconds(2)); // until it has come to rest
        var (shims, daemons) = (Candidate.Memory(candidate.Shims()), Candidate.Memory(candidate.Daemons(host)));
        var clock = Stopwatch.StartNew();
        await candidate.ScaleAsync(Service, Replicas);
        await candidate.UntilAsync(() => Candidate.Runs(Service, host, Replicas));
        var rate = More / clock.Elapsed.TotalSeconds;
        await Task.Delay(TimeSpan.FromSeconds(5)); // likewise
        var grown = new Grown(rate, (Candidate.Memory(candidate.Shims()) - shims) / More / BytesPerMegabyte, (Candidate.Memory(candidate.Daemons(host)) - daemons) / More / BytesPerMegabyte);
        Console.WriteLine($"{candidate.Name}: 1 -> {Replicas} replicas at {rate:0.0} a second");
        await candidate.RemoveAsync(Service);
        return grown;
    }

    /// <summary>Replicas a second, and MiB for each.</summary>
    sealed record Grown(double Rate, double Shims, double Daemons);
}
