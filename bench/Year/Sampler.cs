using System.Globalization;
using Orchestrator.Bench;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Year;

/// <summary>Samples what each machine's daemons use into a CSV file and plots, and checks that it levels off.</summary>
sealed class Sampler(Cluster cluster, MemoryCgroups cgroups, string output, bool isYear)
{
    /// <summary>From the third quarter of the run to the last, a median may rise by this share, or by its noise.</summary>
    const double MaxGrowth = 0.1;

    const double Mebibyte = 1 << 20;

    static readonly (string Name, string Unit, double Noise)[] Measures =
    [
        ("memory", "MiB", 16),
        ("descriptors", "descriptors", 12),
        ("threads", "threads", 8),
        ("series", "series", 10),
        ("disk", "MiB", 8),
    ];

    readonly List<(string Host, double Minute, double[] Values)> _samples = [];
    int _missed;

    public async Task SampleAsync()
    {
        var file = $"{output}/samples.csv";
        if (_samples.Count == 0)
            await File.WriteAllTextAsync(
                file,
                $"minute,day,host,{string.Join(',', Measures.Select(each => each.Name))}\n"
            );
        foreach (var host in cluster.Lan.Hosts.Take(4))
        {
            try
            {
                var (minute, values) = (cluster.Elapsed.TotalMinutes, await MeasureAsync(host));
                _samples.Add((host.Name, minute, values));
                await File.AppendAllTextAsync(
                    file,
                    $"{minute:F2},{cluster.Day},{host.Name},{string.Join(',', values.Select(each => $"{each:0.#}"))}\n"
                );
            }
            catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException or IOException)
            {
                _missed++;
                cluster.Log($"no sample of {host.Name}: {failure.Message}");
            }
        }

        foreach (var (index, (name, unit, _)) in Measures.Index())
            await File.WriteAllTextAsync(
                $"{output}/{name}.svg",
                Plot.Svg(
                    (name == unit ? name : $"{name} in {unit}") + (isYear ? $", days 0 to {cluster.Day}" : ""),
                    _samples.ToLookup(each => each.Host, each => (each.Minute, each.Values[index]))
                )
            );
    }

    public IEnumerable<Result> Results()
    {
        yield return new("missed samples", _missed, "samples", Goal: _samples.Count / 20);
        foreach (var (index, (name, unit, noise)) in Measures.Index())
        {
            // A server that becomes the leader grows to the size of the last one, which is no leak.
            var roles = _samples
                .GroupBy(each => each.Host, each => each.Values[index])
                .Where(host => host.Count() >= 4)
                .GroupBy(host => cluster.Servers.Any(each => each.Name == host.Key) ? "largest server" : "agent");
            foreach (var role in roles)
            {
                var (third, last) = (role.Max(host => Median([.. host], 1)), role.Max(host => Median([.. host], 0)));
                yield return new(
                    $"{name} of the {role.Key}: last quarter beside the third",
                    last,
                    unit,
                    third,
                    third + Math.Max(noise, third * MaxGrowth)
                );
            }
        }

        static double Median(double[] values, int laterQuarters) =>
            values
                .SkipLast(laterQuarters * values.Length / 4)
                .TakeLast(values.Length / 4)
                .Order()
                .ElementAt(values.Length / 8);
    }

    async Task<double[]> MeasureAsync(LanHost host)
    {
        using HttpClient client = new(host.Namespace.Handler()) { Timeout = TimeSpan.FromSeconds(20) };
        var metrics = await client.GetStringAsync("http://127.0.0.1:6443/metrics");
        var daemons = cgroups.Processes(host).Where(IsDaemon).ToList();
        var disk = await Shell.TryAsync("du", "-sxk", host.DataDirectory); // it fails for files that vanish, but prints the sum
        return
        [
            cgroups.AnonymousBytes(host) / Mebibyte,
            daemons.Sum(each => Directory.GetFileSystemEntries($"/proc/{each}/fd").Length),
            daemons.Sum(each => Directory.GetFileSystemEntries($"/proc/{each}/task").Length),
            metrics.Split('\n').Count(line => line is [not '#', ..]),
            double.Parse(disk.Output.Split('\t')[0], CultureInfo.InvariantCulture) / 1024,
        ];
    }

    static bool IsDaemon(string process)
    {
        try
        {
            return File.ReadAllText($"/proc/{process}/comm").StartsWith("orchd", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false; // a short-lived program has ended
        }
    }
}
