using System.Globalization;
using System.Text;
using Orchestrator.Contracts;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Prometheus;

/// <summary>What one scrape is computed from.</summary>
sealed record MetricSource(ClusterState State, MetricsReply Usage);

/// <param name="Labels">Names and values.</param>
/// <param name="UnixMilliseconds">When it was measured; 0 for now.</param>
/// <param name="Suffix">Of the name, in a histogram.</param>
readonly record struct MetricSample(
    double Value,
    (string Name, string? Value)[] Labels,
    long UnixMilliseconds = 0,
    string Suffix = ""
);

/// <summary>One metric in Prometheus' text format, version 0.0.4.</summary>
sealed record MetricFamily(string Name, string Help, Func<MetricSource, IEnumerable<MetricSample>> Samples)
{
    public string Type { get; init; } = Name.EndsWith("_total", StringComparison.Ordinal) ? "counter" : "gauge";

    public static IReadOnlyList<MetricFamily> All { get; } =
    [.. UsageMetrics.Families, .. StateMetrics.Families, .. VolumeSeries.Families];

    public void Write(StringBuilder text, MetricSource source)
    {
        text.Append(CultureInfo.InvariantCulture, $"# HELP {Name} {Help}\n# TYPE {Name} {Type}\n");
        foreach (var (value, labels, time, suffix) in Samples(source))
        {
            text.Append(Name)
                .Append(suffix)
                .Append('{')
                .AppendJoin(',', labels.Select(each => $"{each.Name}=\"{Escape(each.Value)}\""));
            text.Append(CultureInfo.InvariantCulture, $"}} {value}");
            if (time > 0)
                text.Append(CultureInfo.InvariantCulture, $" {time}");
            text.Append('\n');
        }
    }

    static string Escape(string? value) =>
        (value ?? "")
            .Replace("\\", "\\\\", StringComparison.Ordinal)
            .Replace("\"", "\\\"", StringComparison.Ordinal)
            .Replace("\n", "\\n", StringComparison.Ordinal);
}
