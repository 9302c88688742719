using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Orchestrator.Bench;

/// <summary>Requests through each proxy in turn (A B C A B C), by wrk over HTTP/1.1 and by h2load over HTTP/2.</summary>
static partial class EdgeBench
{
    const int Connections = 64, Seconds = 3, IdleConnections = 10_000, WarmingRounds = 1;

    const double GoalOfNginx = 0.7, GoalOfTraefik = 1.2, GoalOfYarp = 0.85;

    /// <summary>A count, because h2load restarts its timer at each new connection.</summary>
    const string Handshakes = "-n2000";

    /// <summary>Milliseconds.</summary>
    const double HighBesideSlowOnes = 50;

    /// <summary>Longer than slow headers are waited for.</summary>
    static readonly TimeSpan DurationOfCrowd = TimeSpan.FromSeconds(20);

    static readonly TimeSpan BetweenOthers = TimeSpan.FromMilliseconds(5);

    /// <param name="High">The 99th percentile of one request, in milliseconds.</param>
    sealed record Outcome(double PerSecond, double High);

    public static async Task<List<Result>> RunAsync(Site site, int rounds, bool onlyTls)
    {
        List<Result> results = [];
        await CompareAsync(site, WarmingRounds, proxy => H2loadAsync(proxy, "/small", "--h1"));
        await CompareAsync(site, WarmingRounds, proxy => H2loadAsync(proxy, "/form", "-m10", $"--data={site.Form}"));
        results.AddRange(Told("TLS, 6 bytes", await CompareAsync(site, rounds, proxy => H2loadAsync(proxy, "/small", "--h1")), isGoal: true));
        results.AddRange(Told("HTTP/2 over TLS, 6 bytes", await CompareAsync(site, rounds, proxy => H2loadAsync(proxy, "/small", "-m10")), isGoal: true));
        results.AddRange(Told("TLS, POST of 4 KiB", await CompareAsync(site, rounds, proxy => H2loadAsync(proxy, "/form", "--h1", $"--data={site.Form}"))));
        results.AddRange(Told("TLS, a new connection each", await CompareAsync(site, rounds, proxy => H2loadAsync(proxy, "/small", "--h1", "-Hconnection: close", Handshakes))));
        if (onlyTls) return results;
        await CompareAsync(site, WarmingRounds, proxy => WrkAsync($"http://127.0.0.1:{proxy.Port}/small")); // everybody warm
        results.AddRange(Told("HTTP/1.1, 6 bytes", await CompareAsync(site, rounds, proxy => WrkAsync($"http://127.0.0.1:{proxy.Port}/small"))));
        results.AddRange(Told("HTTP/1.1, 100 KB", await CompareAsync(site, rounds, proxy => WrkAsync($"http://127.0.0.1:{proxy.Port}/large"))));
        await site.RouteManyAsync();
        results.AddRange(Told($"HTTP/1.1, 6 bytes, one of {Site.ManyHosts} routes", await CompareAsync(site, rounds, proxy => WrkAsync($"http://127.0.0.1:{proxy.Port}/small", Site.HostOf(Site.ManyHosts / 2)))));
        var idle = (Ours: await Site.IdleBytesAsync(site.Ours, IdleConnections), Nginx: await Site.IdleBytesAsync(site.Nginx, IdleConnections));
        results.Add(new Result($"{IdleConnections} idle connections: memory of one, ours", idle.Ours / 1024, "KiB", idle.Nginx / 1024));
        results.Add(new Result("memory at the end: ours, with the whole cluster of one machine", site.Ours.Process.ResidentBytes() / 1048576.0, "MiB", site.Nginx.Process.ResidentBytes() / 1048576.0));
        results.AddRange(await BesideSlowOnesAsync(site.Ours));
        return results;
    }

    static async Task<IEnumerable<Result>> BesideSlowOnesAsync(Site.Proxy proxy)
    {
        await using SlowCrowd crowd = new(proxy);
        await crowd.ComeAsync();
        using HttpClient client = new() { DefaultRequestHeaders = { Host = "bench.example" } };
        List<double> times = [];
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < DurationOfCrowd; await Task.Delay(BetweenOthers))
        {
            var begun = Stopwatch.GetTimestamp();
            await client.GetStringAsync(new Uri($"http://127.0.0.1:{proxy.Port}/small"));
            times.Add(Stopwatch.GetElapsedTime(begun).TotalMilliseconds);
        }

        times.Sort();
        return
        [
            new Result($"beside {SlowCrowd.Clients} slow clients: p99 of others", times[(int)(times.Count * 0.99)], "ms", Goal: HighBesideSlowOnes),
            new Result($"beside {SlowCrowd.Clients} slow clients: memory of the whole process", proxy.Process.ResidentBytes() / 1048576.0, "MiB"),
        ];
    }

    static IEnumerable<Result> Told(string what, Dictionary<string, Outcome> outcomes, bool isGoal = false)
    {
        var (ours, nginx, haproxy) = (outcomes["ours"], outcomes["nginx"], outcomes["haproxy"]);
        yield return new Result($"{what}: a second", ours.PerSecond, "/s", nginx.PerSecond);
        yield return new Result($"{what}: ours/nginx, of requests a second", ours.PerSecond / nginx.PerSecond, "ratio", 1, Least: isGoal ? GoalOfNginx : null);
        yield return new Result($"{what}: ours/haproxy, of requests a second", ours.PerSecond / haproxy.PerSecond, "ratio", 1);
        yield return new Result($"{what}: ours/Traefik, of requests a second", ours.PerSecond / outcomes["Traefik"].PerSecond, "ratio", 1, Least: GoalOfTraefik);
        yield return new Result($"{what}: ours/bare YARP, of requests a second", ours.PerSecond / outcomes["YARP"].PerSecond, "ratio", 1, Least: GoalOfYarp);
        yield return new Result($"{what}: p99, ours/nginx", ours.High / nginx.High, "ratio", 1);
    }

    static async Task<Dictionary<string, Outcome>> CompareAsync(Site site, int rounds, Func<Site.Proxy, Task<Outcome>> measure)
    {
        var outcomes = site.All.ToDictionary(proxy => proxy.Name, _ => new List<Outcome>());
        for (var round = 0; round < rounds; round++)
        {
            foreach (var proxy in site.All) outcomes[proxy.Name].Add(await measure(proxy));
        }

        return outcomes.ToDictionary(each => each.Key, each => new Outcome(Median(each.Value.Select(one => one.PerSecond)), Median(each.Value.Select(one => one.High))));
    }

    static async Task<Outcome> WrkAsync(string url, string host = "bench.example")
    {
        var said = await Running.OutputAsync("wrk", "-t1", $"-c{Connections}", $"-d{Seconds}s", "--latency", "-H", $"Host: {host}", url);
        if (said.Contains("Non-2xx", StringComparison.Ordinal)) throw new IOException($"not all were answered well: {said}");
        return new Outcome(Number(PerSecond().Match(said).Groups[1].Value), Milliseconds(High().Match(said).Groups[1].Value));
    }

    static async Task<Outcome> H2loadAsync(Site.Proxy proxy, string path, params string[] how)
    {
        var log = Path.GetTempFileName();
        var said = await Running.OutputAsync("h2load", ["-t1", $"-c{Connections}", .. how.Contains(Handshakes) ? how : [$"-D{Seconds}", .. how],
            $"--connect-to=127.0.0.1:{proxy.TlsPort}", $"--log-file={log}", $"https://bench.example{path}"]);
        var failed = Number(Failed().Match(said).Groups[1].Value);
        if (failed > 0 && proxy.Name == "ours") throw new IOException($"requests failed: {said}");
        if (failed > 0) Console.WriteLine($"{proxy.Name} failed {failed} requests, which count for its rate");
        double[] times = [.. File.ReadLines(log).Select(line => Number(line.Split('\t')[2]) / 1000).Order()];
        File.Delete(log);
        return new Outcome(Number(Finished().Match(said).Groups[1].Value), times[(int)(times.Length * 0.99)]);
    }

    static double Milliseconds(string text) => text switch
    {
        [.. var number, 'u', 's'] => Number(number) / 1000,
        [.. var number, 'm', 's'] => Number(number),
        [.. var number, 's'] => Number(number) * 1000,
        _ => throw new FormatException($"{text} is no time"),
    };

    static double Number(string text) => double.Parse(text, CultureInfo.InvariantCulture);

    static double Median(IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    [GeneratedRegex(@"Requests/sec:\s+([\d.]+)")]
    private static partial Regex PerSecond();

    [GeneratedRegex(@"^\s*99%\s+(\S+)", RegexOptions.Multiline)]
    private static partial Regex High();

    [GeneratedRegex(@"finished in [^,]*, ([\d.]+) req/s")]
    private static partial Regex Finished();

    [GeneratedRegex(@"(\d+) failed")]
    private static partial Regex Failed();
}
