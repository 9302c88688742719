using System.Globalization;

namespace Orchestrator.Bench;

/// <summary>Ours and Kubernetes in turn, each started afresh for every part and alone on the machine.</summary>
static class Comparison
{
    const string OursOnly = "--ours",
        PeerOnly = "--peer";

    static readonly Dictionary<string, Func<Machine, IAsyncEnumerable<Row>>> Parts = new()
    {
        ["writes-1"] = machine => ApiLoad.WritesAsync(machine, clients: 1, count: 1000),
        ["writes-16"] = machine => ApiLoad.WritesAsync(machine, clients: 16, count: 2000),
        ["three-1"] = machine => ApiLoad.WritesAsync(machine, clients: 1, count: 1000),
        ["three-16"] = machine => ApiLoad.WritesAsync(machine, clients: 16, count: 2000),
        ["clients"] = machine => new RealClients(machine).MeasureAsync(),
        ["custom"] = CustomResources.MeasureAsync,
        ["idle"] = IdleAsync,
        ["rollouts"] = RolloutsAsync,
    };

    public static IEnumerable<string> Arguments => [OursOnly, PeerOnly, .. Parts.Keys];

    /// <param name="arguments">Of <see cref="Arguments"/>. Naming no part runs all, and naming no side runs both.</param>
    public static async Task RunAsync(string file, int rounds, IReadOnlyList<string> arguments)
    {
        var parts = arguments.Any(Parts.ContainsKey) ? arguments.Where(Parts.ContainsKey) : Parts.Keys;
        List<Row> ours = [],
            peer = [];
        foreach (var part in parts.SelectMany(part => Enumerable.Repeat(part, rounds)))
        {
            var servers = part.StartsWith("three", StringComparison.Ordinal) ? 3 : 1;
            if (arguments.Contains(OursOnly) || !arguments.Contains(PeerOnly))
                await RecordAsync(Machine.StartOursAsync(servers), part, ours);
            if (arguments.Contains(PeerOnly) || !arguments.Contains(OursOnly))
                await RecordAsync(Machine.StartPeerAsync(servers: servers), part, peer);
        }

        if (ours.Count == 0 || peer.Count == 0)
        {
            Result.Write(
                [.. Medians([.. ours, .. peer]).Select(row => new Result(row.Name, row.Value, row.Unit))],
                file
            );
            return;
        }

        var pairs = Medians(ours).Zip(Medians(peer)).ToList();
        Result.Write([.. pairs.SelectMany(pair => Results(pair.First, pair.Second.Value))], file);
        Console.WriteLine("\n| | ours | Kubernetes | ratio |\n|---|---|---|---|");
        foreach (var (our, their) in pairs)
            Console.WriteLine($"| {our.Name} | {Text(our)} | {Text(their)} | {our.Value / their.Value:0.00} |");
    }

    static async Task RecordAsync(Task<Machine> starting, string part, List<Row> rows)
    {
        await using var machine = await starting;
        await foreach (var row in Parts[part](machine))
        {
            Console.WriteLine($"{(machine.IsPeer ? "Kubernetes" : "ours")}: {row.Name}: {Text(row)}  {row.Detail}");
            rows.Add(row);
        }
    }

    static async IAsyncEnumerable<Row> IdleAsync(Machine machine)
    {
        // The collectors take minutes to settle.
        foreach (var (settleSeconds, when) in new[] { (45, "after 45 s"), (165, "after 4 minutes") })
        {
            var idle = await Usage.IdleAsync(machine.Lan.Hosts[0], settleSeconds);
            yield return new($"idle CPU {when}, of a core", idle.CpuSeconds * 100, "%", AtMost: 0.4);
            yield return new($"idle RSS {when}", idle.Rss, "MiB", AtMost: 0.5);
            yield return new($"idle PSS {when}", idle.Pss, "MiB");
        }
    }

    static async IAsyncEnumerable<Row> RolloutsAsync(Machine machine)
    {
        yield return new("`helm install --wait`", await Rollouts.HelmInstallAsync(machine), "s", AtMost: 0.2);
        yield return new("1 to 100 ready replicas", await Rollouts.ScaleUpAsync(machine), "s", AtMost: 0.2);
        await Rollouts.ScaleDownAsync(machine);
    }

    static IEnumerable<Row> Medians(List<Row> rows) => rows.GroupBy(row => row.Name).Select(Row.Median);

    static Result[] Results(Row ours, double peer) =>
        [
            new(ours.Name, ours.Value, ours.Unit, peer),
            new($"{ours.Name}, ratio", ours.Value / peer, "of Kubernetes", Goal: ours.AtMost, Least: ours.AtLeast),
        ];

    static string Text(Row row) =>
        row.Value.ToString(row.Value >= 100 ? "N0" : "G3", CultureInfo.InvariantCulture)
        + (row.Unit.StartsWith('/') ? row.Unit : $" {row.Unit}");
}
