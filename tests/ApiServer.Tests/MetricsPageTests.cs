using Orchestrator.ApiServer.Prometheus;
using Orchestrator.Testing;

namespace Orchestrator.ApiServer.Tests;

public sealed class MetricsPageTests
{
    const string Marker = "<!-- Generated from here on by ./test.sh --golden ApiServer.Tests -->\n";

    [Fact]
    public void The_reference_lists_every_metric_of_the_cluster()
    {
        var path = RepoRoot.Below("docs/reference/metrics.md");
        var rows = MetricFamily.All.Select(each => $"| `{each.Name}` | {each.Type} | {each.Help} |\n");
        var table = $"\n| name | type | meaning |\n|---|---|---|\n{string.Concat(rows)}";

        Golden.Verify(path, File.ReadAllText(path).Split(Marker)[0] + Marker + table);
    }
}
