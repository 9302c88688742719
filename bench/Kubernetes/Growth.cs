using System.Diagnostics;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Bench;

/// <summary>How our own time and memory follow the size and the age of a cluster.</summary>
static class Growth
{
    const int PodsPerNode = 30;

    static readonly Dictionary<string, Func<Task<Result[]>>> Parts = new()
    {
        ["agent"] = IdleAgentAsync,
        ["servers"] = IdleServersAsync,
        ["delete"] = DeleteAsync,
        ["churn"] = ChurnAsync,
        ["patches"] = MemoryLoad.PatchesAsync,
        ["pressure"] = MemoryLoad.PressureAsync,
        ["nodes"] = NodesAsync,
        ["commands"] = EverydayCommands.MeasureAsync,
    };

    public static async Task<IReadOnlyList<Result>> RunAsync(IReadOnlyList<string> parts)
    {
        if (parts.FirstOrDefault(part => !Parts.ContainsKey(part)) is { } unknown)
            throw new ArgumentException($"unknown part {unknown}; there are {string.Join(", ", Parts.Keys)}");
        List<Result> results = [];
        foreach (var (_, measure) in Parts.Where(part => parts.Count == 0 || parts.Contains(part.Key)))
            results.AddRange(await measure());
        return results;
    }

    static async Task<Result[]> IdleAgentAsync()
    {
        await using var cluster = await TestCluster.StartApartAsync();
        var idle = await Usage.IdleAsync(cluster.Hosts[1]);
        return
        [
            new("an idle agent, RSS", idle.Rss, "MiB", Goal: 60),
            new("an idle agent, PSS", idle.Pss, "MiB"),
            new("an idle agent, CPU", idle.CpuSeconds * 100, "% of a core"),
        ];
    }

    /// <summary>The advised cluster: three servers, each with an agent and an ingress, and default options.</summary>
    static async Task<Result[]> IdleServersAsync()
    {
        var minute = Task.Delay(TimeSpan.FromMinutes(1));
        await using var cluster = await TestCluster.StartAsync();
        await minute;
        var started = await Task.WhenAll(cluster.Hosts.Select(Usage.OfAsync));
        var idle = await Task.WhenAll(cluster.Hosts.Select(host => Usage.IdleAsync(host, settleSeconds: 180)));
        return
        [
            new("three servers, mean CPU time of the first minute", started.Average(each => each.CpuSeconds), "s"),
            new("three idle servers, least RSS", idle.Min(each => each.Rss), "MiB"),
            new("three idle servers, most RSS", idle.Max(each => each.Rss), "MiB", Goal: 330),
            new("three idle servers, most PSS", idle.Max(each => each.Pss), "MiB"),
            new("three idle servers, most CPU", idle.Max(each => each.CpuSeconds) * 100, "% of a core", Goal: 3),
            new("three idle servers, mean CPU", idle.Average(each => each.CpuSeconds) * 100, "% of a core"),
        ];
    }

    static async Task<Result[]> DeleteAsync()
    {
        const int Objects = 5000;
        await using var server = await HollowCluster.StartAsync(nodes: 0);
        var file = Path.Combine(server.Machine.Lan.Directory, "objects.yaml");
        await File.WriteAllLinesAsync(
            file,
            Enumerable
                .Range(0, Objects)
                .Select(number =>
                    $"---\napiVersion: v1\nkind: ConfigMap\nmetadata: {{name: map-{number}}}\ndata: {{key: value}}"
                )
        );
        var (apply, delete) = (await CpuAsync("apply"), await CpuAsync("delete"));
        return
        [
            new("orch apply -f of 5,000 objects, server CPU", apply, "s"),
            new("orch delete -f of them, server CPU", delete, "s"),
            new("deleting beside creating", delete / apply, "times", Goal: 2),
        ];

        async Task<double> CpuAsync(string verb)
        {
            var before = await server.UsageAsync();
            await server.OrchAsync(verb, "-f", file);
            await Task.Delay(TimeSpan.FromSeconds(3)); // the controllers' work counts too
            return (await server.UsageAsync()).CpuSeconds - before.CpuSeconds;
        }
    }

    /// <summary>Pods are created, scheduled, reported ready and deleted. A quarter of them fills the history.</summary>
    static async Task<Result[]> ChurnAsync()
    {
        const int Batch = 500,
            BatchesPerQuarter = 20;
        const string Pods = "/api/v1/namespaces/churn/pods";
        await using var server = await HollowCluster.StartAsync(nodes: 10);
        var api = server.Machine.Api;
        await server.Machine.CreateNamespaceAsync("churn");
        List<Result> quarters = [];
        for (var quarter = 1; quarter <= 4; quarter++)
        {
            List<double> samples = [];
            for (var batch = 0; batch < BatchesPerQuarter; batch++)
            {
                var prefix = $"pod-{quarter}-{batch}-";
                await ApiLoad.RateAsync(Batch, number =>
                    api.PostAsync(Pods, ApiLoad.Pod(prefix + number, placement: ""))
                );
                await Eventually.HoldsAsync(
                    async () =>
                        (await api.GetAsync($"{Pods}?fieldSelector=status.phase=Pending&limit=1"))["items"]?.AsArray()
                            is [],
                    "all pods to run"
                );
                await ApiLoad.RateAsync(Batch, async number =>
                    (await api.SendAsync("DELETE", $"{Pods}/{prefix}{number}?gracePeriodSeconds=0")).Succeeded()
                );
                samples.Add((await server.UsageAsync()).Rss);
            }

            quarters.Add(
                new($"server RSS up to {quarter * BatchesPerQuarter * Batch:N0} pods, mean", samples.Average(), "MiB")
            );
            Console.WriteLine($"{quarters[^1].Name}: {quarters[^1].Value:0}");
        }

        return
        [
            .. quarters,
            new("the last quarter beside the second", quarters[3].Value / quarters[1].Value, "times", Goal: 1.05),
        ];
    }

    static async Task<Result[]> NodesAsync()
    {
        var (small, large) = (await FillAsync(100), await FillAsync(1000));
        return
        [
            new("100 hollow nodes, until 3,000 pods are ready", small.Seconds, "s"),
            new("1,000 hollow nodes, until 30,000 pods are ready", large.Seconds, "s"),
            new("time, ten times the size", large.Seconds / small.Seconds, "times", Goal: 12),
            new("100 hollow nodes, server RSS", small.Rss, "MiB"),
            new("1,000 hollow nodes, server RSS", large.Rss, "MiB"),
            new("memory, ten times the size", large.Rss / small.Rss, "times", Goal: 12),
        ];
    }

    static async Task<(double Seconds, double Rss)> FillAsync(int nodes)
    {
        const string Deployments = "/apis/apps/v1/namespaces/default/deployments";
        await using var server = await HollowCluster.StartAsync(nodes);
        var watch = Stopwatch.StartNew();
        await ApiLoad.RateAsync(nodes, number =>
            server.Machine.Api.PostAsync(Deployments, Rollouts.Deployment($"app-{number}", PodsPerNode))
        );
        for (var number = 0; number < nodes; number++)
            await server.Machine.AwaitReplicasAsync($"{Deployments}/app-{number}", PodsPerNode);
        Console.WriteLine($"{nodes} nodes: {watch.Elapsed.TotalSeconds:0.#} s");
        return (watch.Elapsed.TotalSeconds, (await server.UsageAsync()).Rss);
    }
}
