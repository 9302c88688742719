namespace Orchestrator.Bench;

/// <summary>One measurement of one system.</summary>
/// <param name="AtMost">The goal, as a ratio to Kubernetes.</param>
sealed record Row(string Name, double Value, string Unit, double? AtMost = null, double? AtLeast = null)
{
    /// <summary>For the progress line only.</summary>
    public string Detail { get; init; } = "";

    public static Row Median(IEnumerable<Row> samples)
    {
        var sorted = samples.OrderBy(row => row.Value).ToList();
        var middle = sorted[sorted.Count / 2];
        return middle with { Value = (middle.Value + sorted[(sorted.Count - 1) / 2].Value) / 2 };
    }

    public static async Task<Row> MedianAsync(int count, Func<Task<Row>> measure)
    {
        List<Row> samples = [];
        while (samples.Count < count)
            samples.Add(await measure());
        return Median(samples);
    }
}
