using System.Globalization;
using System.Text;

namespace Orchestrator.Contracts;

/// <param name="Labels">Names and values.</param>
/// <param name="UnixMilliseconds">When it was measured; 0 for now.</param>
/// <param name="Suffix">Of the name, in a histogram.</param>
public readonly record struct MetricSample(
    double Value,
    IReadOnlyList<(string Name, string? Value)> Labels,
    long UnixMilliseconds = 0,
    string Suffix = ""
);

/// <summary>Prometheus' text format, version 0.0.4.</summary>
public static class PrometheusText
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    public static string TypeOf(string name) => name.EndsWith("_total", StringComparison.Ordinal) ? "counter" : "gauge";

    public static void AppendMetric(
        this StringBuilder text,
        string name,
        string help,
        IEnumerable<MetricSample> samples,
        string? type = null
    )
    {
        text.Append(CultureInfo.InvariantCulture, $"# HELP {name} {help}\n# TYPE {name} {type ?? TypeOf(name)}\n");
        foreach (var (value, labels, time, suffix) in samples)
        {
            text.Append(name).Append(suffix);
            if (labels.Count > 0)
                text.Append('{')
                    .AppendJoin(',', labels.Select(each => $"{each.Name}=\"{Escape(each.Value)}\""))
                    .Append('}');
            text.Append(CultureInfo.InvariantCulture, $" {value}");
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
