using Orchestrator.Contracts;
using Orchestrator.Testing;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.ApiServer.Tests.Streams;

public sealed class MetricsTests : RunningPod
{
    const string Metrics = "/apis/metrics.k8s.io/v1beta1";

    [CondaFact("kubectl")]
    public async Task Kubectl_top_shows_nodes_and_containers()
    {
        await ReportAsync();
        await Server.Api.PatchAsync(
            "/api/v1/nodes/n1/status",
            """{"status":{"allocatable":{"cpu":"1","memory":"1Gi"}}}"""
        );

        var result = await RunAsync(
            true,
            "($KUBECTL top node --no-headers && $KUBECTL top pod web --containers --no-headers) | xargs"
        );

        Assert.Equal("n1 250m 25% 512Mi 50% web main 12m 30Mi\n", result.Output + result.Error);
    }

    [Theory]
    [InlineData("pods", "db web")]
    [InlineData("namespaces/other/pods", "")]
    [InlineData("pods?labelSelector=app=web&fieldSelector=metadata.name!=db", "web")]
    [InlineData("pods?labelSelector=app=db", "")]
    [InlineData("nodes?labelSelector=zone=a", "n1")]
    [InlineData("nodes?labelSelector=zone=b", "")]
    public async Task Lists_have_the_selected_objects_that_exist(string path, string names)
    {
        await ReportAsync();

        var items = (await Server.Api.GetAsync($"{Metrics}/{path}"))["items"]!.AsArray();

        Assert.Equal(names, string.Join(' ', items.Select(item => item!.At("metadata.name"))));
    }

    [Theory]
    [InlineData($"{Metrics}/namespaces/default/pods/replaced", 404)]
    [InlineData($"{Metrics}/pods?watch=true", 405)]
    [InlineData($"{Metrics}/pods?fieldSelector=spec.nodeName=n1", 400)]
    [InlineData($"/openapi/v3{Metrics}", 200)]
    public async Task Other_requests_get_their_code(string path, int code)
    {
        await ReportAsync();

        Assert.Equal(code, (await Server.Api.SendAsync("GET", path)).Code);
    }

    async Task ReportAsync()
    {
        var node = new NodeMetrics
        {
            Node = "n1",
            CpuMillicores = 250,
            MemoryBytes = 512 << 20,
            WindowSeconds = 5.25,
        };
        await AddPodAsync("db");
        await AddPodAsync("replaced");
        foreach (var name in (string[])["web", "db", "replaced"])
        {
            var uid = (await Server.Api.GetAsync($"{Samples.Pods}/{name}")).At("metadata.uid");
            var pod = new PodMetrics
            {
                Namespace = "default",
                Name = name,
                Uid = name == "replaced" ? "earlier" : uid,
            };
            pod.Containers.Add(
                new ContainerMetrics
                {
                    Name = "main",
                    CpuMillicores = 12,
                    MemoryBytes = 30 << 20,
                }
            );
            node.Pods.Add(pod);
        }

        Node.Metrics.Nodes.AddRange([node, new NodeMetrics { Node = "removed" }]);
    }
}
