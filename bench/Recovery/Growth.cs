using System.Diagnostics;
using System.Globalization;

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
        List<Grown> own = [], peer = [], reachable = [];
        for (var round = 0; round < rounds; round++)
        {
            own.Add(await OnceAsync(candidates[0], reachable: true));
            peer.Add(await OnceAsync(candidates[1], reachable: false));
            reachable.Add(await OnceAsync(candidates[1], reachable: true));
        }

        var (rate, peers, reachables) = (Median(own, each => each.Rate), Median(peer, each => each.Rate), Median(reachable, each => each.Rate));
        return
        [
            new Result("1 -> 100 replicas on one host, the first time", own[0].Rate, "replicas/s", peer[0].Rate),
            new Result("1 -> 100 replicas on one host, p50", rate, "replicas/s", peers),
            new Result("1 -> 100 replicas on one host, of the peer's rate", rate / peers, "ratio", 1, Least: RateGoal),
            new Result("the same where the peer's containers get a network too, p50", rate, "replicas/s", reachables),
            new Result("the same, of the peer's rate", rate / reachables, "ratio", 1),
            new Result("processor time of the machine for each replica", Median(own, each => each.User + each.Kernel), "ms", Median(peer, each => each.User + each.Kernel)),
            new Result("of that in the kernel", Median(own, each => each.Kernel), "ms", Median(peer, each => each.Kernel)),
            new Result("memory of the shim for each container", own[0].Shims, "MiB", peer[0].Shims, MemoryGoal),
            new Result("memory of the daemons for each further container", own[0].Daemons, "MiB", peer[0].Daemons),
        ];

        static double Median(List<Grown> rounds, Func<Grown, double> figure) => Losses.Median(rounds.Select(figure));
    }

    static async Task<Grown> OnceAsync(Candidate candidate, bool reachable)
    {
        const double More = Replicas - 1;
        var leader = await candidate.ReadyAsync();
        var host = candidate.Lan.Hosts.First(each => each != leader);
        await candidate.DeployAsync(Service, 1, host, reachable);
        await candidate.UntilAsync(() => Candidate.Running(Service, [host]) == 1);
        await Task.Delay(TimeSpan.FromSeconds(2)); // until it has come to rest
        var (shims, daemons) = (Candidate.Memory(candidate.Shims()), Candidate.Memory(candidate.Daemons(host)));
        var before = ProcessorTime();
        var clock = Stopwatch.StartNew();
        await candidate.ScaleAsync(Service, Replicas);
        await candidate.UntilAsync(() => Candidate.Runs(Service, host, Replicas));
        var rate = More / clock.Elapsed.TotalSeconds;
        var after = ProcessorTime();
        await Task.Delay(TimeSpan.FromSeconds(5)); // likewise
        var grown = new Grown(
            rate, (after.User - before.User) / More, (after.Kernel - before.Kernel) / More,
            (Candidate.Memory(candidate.Shims()) - shims) / More / BytesPerMegabyte, (Candidate.Memory(candidate.Daemons(host)) - daemons) / More / BytesPerMegabyte);
        Console.WriteLine($"{candidate.Name}: 1 -> {Replicas} replicas {(reachable ? "with" : "without")} a network at {rate:0.0} a second");
        await candidate.RemoveAsync(Service);
        return grown;
    }

    /// <summary>Milliseconds of the whole machine. Source: proc_stat(5), in hundredths of a second: user, nice, system, idle, iowait, irq, softirq.</summary>
    static (double User, double Kernel) ProcessorTime()
    {
        double[] spent = [.. File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries)[1..].Select(ticks => 10 * double.Parse(ticks, CultureInfo.InvariantCulture))];
        return (spent[0] + spent[1], spent[2] + spent[5] + spent[6]);
    }

    /// <summary>Replicas a second; and for each, milliseconds of the processors and MiB.</summary>
    sealed record Grown(double Rate, double User, double Kernel, double Shims, double Daemons);
}
