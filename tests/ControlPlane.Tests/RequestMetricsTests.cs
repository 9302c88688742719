using Microsoft.AspNetCore.Http;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Prometheus;

namespace Orchestrator.ControlPlane.Tests;

public sealed class RequestMetricsTests
{
    [Fact]
    public void The_series_of_a_deleted_CRD_are_dropped()
    {
        RequestMetrics metrics = new(TimeProvider.System);
        for (var i = 0; i < 100; i++)
        {
            metrics.Retain(
                BuiltInResources.Registry.With([
                    BuiltInResources.Registry.All[0] with
                    {
                        Group = $"g{i}.example",
                        Version = "v1",
                        Kind = "Widget",
                        Plural = "widgets",
                    },
                ])
            );
            metrics.Track(
                new DefaultHttpContext(),
                new("WATCH", $"g{i}.example", "v1", "widgets", "", "cluster", true)
            );
            metrics.Track(new DefaultHttpContext(), new("WATCH", "", "v1", "pods", "", "cluster", true));
        }

        Assert.Equal([1.0, 100], metrics.LongRunning.Select(each => each.Value).Order());
    }
}
