using System.Text.Json.Nodes;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

[Collection(OnTheSharedCluster.Name)]
public sealed class PrometheusTests(SharedCluster shared)
{
    [CondaFact("prometheus")]
    public async Task Prometheus_scrapes_a_server_and_stores_its_metrics()
    {
        var host = shared.Cluster.Hosts[0];
        var directory = Directory.CreateDirectory(Path.Combine(shared.Cluster.Lan.Directory, "prometheus")).FullName;
        await File.WriteAllTextAsync(
            $"{directory}/config.yaml",
            "scrape_configs: [{job_name: orchd, scrape_interval: 1s, static_configs: [{targets: ['127.0.0.1:6443']}]}]"
        );
        await using var prometheus = RunningProgram.Start(
            host.Namespace.Enter(
                CondaPrograms.PathOf("prometheus"),
                $"--config.file={directory}/config.yaml",
                $"--storage.tsdb.path={directory}/data",
                "--web.listen-address=127.0.0.1:9090"
            )
        );

        // A scrape that Prometheus cannot parse stores nothing.
        await Eventually.HoldsAsync(
            () => HasSeriesAsync("""{job="orchd", __name__=~"(orchestrator|store)_.+"}"""),
            "our metrics in Prometheus",
            () => prometheus.Output
        );

        async Task<bool> HasSeriesAsync(string query) =>
            await host.CurlAsync("-f", "--data-urlencode", $"query={query}", "http://127.0.0.1:9090/api/v1/query")
                is { ExitCode: 0 } response
            && JsonNode.Parse(response.Output)?["data"]?["result"] is JsonArray { Count: > 0 };
    }
}
