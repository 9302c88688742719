namespace Orchestrator.Bench;

/// <summary>Ours and Kubernetes in turn, each started afresh and alone on the machine. Ratios are of the medians.</summary>
static class Comparison
{
    public static async Task<IReadOnlyList<Result>> RunAsync(int rounds)
    {
        List<Row> ours = [],
            peer = [];
        for (var round = 1; round <= rounds; round++)
        {
            await using (var machine = await Machine.StartOursAsync())
                await RecordAsync(MeasureAsync(machine), ours, $"round {round}, ours");
            await using (var machine = await Machine.StartPeerAsync())
                await RecordAsync(MeasureAsync(machine), peer, $"round {round}, Kubernetes");
        }

        return
        [
            .. ours.DistinctBy(row => row.Name).SelectMany(row => Results(row, Median(ours, row), Median(peer, row))),
        ];
    }

    /// <summary>Only our API server's rows, for profiling.</summary>
    public static async Task<Result[]> ApiAloneAsync()
    {
        await using var machine = await Machine.StartOursAsync();
        List<Row> rows = [];
        await RecordAsync(ApiRowsAsync(machine), rows, "ours");
        return [.. rows.Select(row => new Result(row.Name, row.Value, row.Unit))];
    }

    static async Task RecordAsync(IAsyncEnumerable<Row> measured, List<Row> rows, string label)
    {
        await foreach (var row in measured)
        {
            Console.WriteLine($"{label}: {row.Name}: {row.Value:0.##} {row.Unit}");
            rows.Add(row);
        }
    }

    static async IAsyncEnumerable<Row> MeasureAsync(Machine machine)
    {
        var idle = await Usage.IdleAsync(machine.Lan.Hosts[0]);
        yield return new("idle memory, RSS", idle.Rss, "MiB", AtMost: 0.3);
        yield return new("idle memory, PSS", idle.Pss, "MiB");
        yield return new("idle CPU", idle.CpuSeconds * 100, "% of a core");

        yield return new("helm install --wait", await Rollouts.HelmInstallAsync(machine), "s", AtMost: 0.2);
        yield return new("1 to 100 ready replicas", await Rollouts.ScaleUpAsync(machine), "s", AtMost: 0.2);
        await Rollouts.ScaleDownAsync(machine);

        await foreach (var row in ApiRowsAsync(machine))
            yield return row;
    }

    static async IAsyncEnumerable<Row> ApiRowsAsync(Machine machine)
    {
        var load = new ApiLoad(machine);
        await machine.CreateNamespaceAsync(ApiLoad.Namespace);
        yield return new("the first 5,000 creates", await load.CreatesAsync(half: 0), "/s", AtLeast: 2);
        yield return new("the next 5,000 creates", await load.CreatesAsync(half: 1), "/s", AtLeast: 2);
        yield return new("patches", await load.PatchesAsync(), "/s", AtLeast: 2);
        yield return new("server-side applies", await load.AppliesAsync(), "/s", AtLeast: 2);
        yield return new("list of 10,000 pods", await load.ListAsync(""), "s", AtMost: 0.5);
        yield return new("the same from the cache", await load.ListAsync("?resourceVersion=0"), "s", AtMost: 0.5);
        yield return new("events to 1,000 watchers", await load.WatchesAsync(), "/s", AtLeast: 2);
        yield return new("memory afterwards, RSS", (await Usage.OfAsync(machine.Lan.Hosts[0])).Rss, "MiB");
    }

    static Result[] Results(Row row, double ours, double peer) =>
        [
            new(row.Name, ours, row.Unit, peer),
            new($"{row.Name}, ratio", ours / peer, "of Kubernetes", Goal: row.AtMost, Least: row.AtLeast),
        ];

    static double Median(List<Row> rows, Row like)
    {
        var values = rows.Where(row => row.Name == like.Name).Select(row => row.Value).Order().ToList();
        return (values[values.Count / 2] + values[(values.Count - 1) / 2]) / 2;
    }

    /// <param name="AtMost">The aim, as a ratio to Kubernetes.</param>
    sealed record Row(string Name, double Value, string Unit, double? AtMost = null, double? AtLeast = null);
}
