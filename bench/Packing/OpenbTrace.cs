using System.Globalization;

namespace Orchestrator.Bench.Packing;

/// <summary>Alibaba's GPU trace, as published in hkust-adsl/kubernetes-scheduler-simulator (Apache-2.0).</summary>
static class OpenbTrace
{
    /// <summary>A mix for each pod list in the directory, on the nodes that have GPUs.</summary>
    public static IReadOnlyList<Mix> Read(string directory)
    {
        List<(Machine, int)> nodes =
        [
            .. Rows(Path.Combine(directory, "openb_node_list_gpu_node.csv"))
                .Select(row => (new Machine(Number(row[1]), Number(row[2]), Number(row[3]), row[4]), 1)),
        ];
        return
        [
            .. from file in Directory.GetFiles(directory, "openb_pod_list_*.csv").Order(StringComparer.Ordinal)
            let pods = Rows(file).Select(Pod).ToList()
            select new Mix(
                Path.GetFileNameWithoutExtension(file),
                nodes,
                [(random => pods[random.Next(pods.Count)], 1)]
            )
            {
                Recorded = pods,
            },
        ];
    }

    static Task Pod(string[] row)
    {
        var (gpus, share) = (Number(row[3]), Number(row[4]));
        var models = row.Length > 5 ? row[5].Split('|', StringSplitOptions.RemoveEmptyEntries) : [];
        return gpus == 1 && share < 1000
            ? new(Number(row[1]), Number(row[2]), 0, share, models)
            : new(Number(row[1]), Number(row[2]), gpus, 0, models);
    }

    static IEnumerable<string[]> Rows(string file) => File.ReadLines(file).Skip(1).Select(line => line.Split(','));

    static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
