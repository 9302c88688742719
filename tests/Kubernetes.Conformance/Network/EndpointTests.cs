using System.Diagnostics;

namespace Orchestrator.Kubernetes.Conformance.Network;

public sealed class EndpointTests : ConformanceTest
{
    const string OfWeb = "labelSelector=kubernetes.io/service-name=web";

    [ApiTest("EndpointSlice API | API Server", "Find Kubernetes Service in default Namespace", "Kubernetes Service")]
    public async Task The_kubernetes_service_points_to_the_api_servers()
    {
        await DiscoveredAsync(Kind.EndpointSlice);
        Assert.Contains(await ListEverywhereAsync(Kind.Service, ""), each =>
            each.Has("metadata: {name: kubernetes, namespace: default}, spec.ports: [{name: https, port: 443}]")
        );
        await RetryAsync(async () =>
        {
            var addresses = Flatten(await Ref(Kind.Endpoints, "kubernetes", "default").GetAsync());
            Assert.NotEmpty(addresses);
            var slices = await Api.GetAsync(
                $"{Kind.EndpointSlice.PathIn("default")}?labelSelector=kubernetes.io/service-name=kubernetes"
            );
            Assert.Equal(addresses, Flatten(slices.Items()));
        });
    }

    [ApiTest("EndpointSlice API | create and delete")]
    public async Task Endpoints_and_slices_come_and_go_with_their_service()
    {
        await DiscoveredAsync(Kind.EndpointSlice);
        var service = await CreateAsync(Kind.Service, "web", "spec: {selector.app: web, ports: [{port: 80}]}");
        await ServedAsync();
        (await UntilCountAsync(Kind.EndpointSlice, 1, OfWeb))[0]
            .Shows(
                "endpoints: [], metadata.labels: {'endpointslice.kubernetes.io/managed-by': endpointslice-controller.k8s.io}"
            );
        await service.DeleteAsync();
        await Ref(Kind.Endpoints, "web").GoneAsync();
        await UntilCountAsync(Kind.EndpointSlice, 0, OfWeb);
    }

    [NodeTest]
    [Row(["EndpointSlice API | Pods matching", "Service, endpoints"], "a")]
    [Row(["Service, endpoints with multiple ports"], "b")]
    public async Task Endpoints_follow_pods_and_their_named_ports(string secondPortName)
    {
        await DiscoveredAsync(Kind.EndpointSlice);
        await CreateAsync(
            Kind.Service,
            "web",
            "spec: {selector.role: web, ports: [{name: a, port: 80, targetPort: a}, {name: b, port: 81, targetPort: b}]}"
        );
        await ServedAsync();
        var (first, one) = await JoinAsync("one", "a", 100);
        await ServedAsync(one);
        await UntilOutputAsync(first, "timeout 5 wget -qO- web", "one 100 GET /");
        var (second, two) = await JoinAsync("two", secondPortName, 101);
        await ServedAsync(one, two);
        foreach (var slice in await ListAsync(Kind.EndpointSlice, OfWeb))
            await Ref(Kind.EndpointSlice, slice).DeleteAsync();
        await ServedAsync(one, two);
        await UntilOutputAsync(second, "timeout 5 wget -qO- web", "one 100 GET /");
        await first.DeleteAsync();
        await ServedAsync(two);
        await UntilOutputAsync(second, $"timeout 5 wget -qO- web:{(secondPortName == "a" ? 80 : 81)}", "two 101 GET /");
        await second.DeleteAsync();
        await ServedAsync();

        async Task<(Resource, string)> JoinAsync(string name, string portName, int port)
        {
            var pod = await StartPodAsync(
                name,
                $"exec netcheck serve http:{port}",
                "containers.0.ports: [{name: $0, containerPort: $1}]",
                portName,
                port
            );
            await pod.PatchAsync("metadata.labels.role: web");
            return (pod, $"{pod.Created.At("status.podIP")}:{port}");
        }
    }

    [ApiTest("EndpointSlice Mirroring")]
    public async Task Custom_endpoints_are_mirrored()
    {
        await DiscoveredAsync(Kind.EndpointSlice);
        await CreateAsync(Kind.Service, "web", "spec.ports: [{name: unmatched, port: 80}]");
        var endpoints = await CreateAsync(
            Kind.Endpoints,
            "web",
            "subsets: [{addresses: [{ip: 192.0.2.1}], ports: [{port: 80}]}]"
        );
        await ServedAsync("192.0.2.1:80");
        await endpoints.UpdateAsync("subsets.0.addresses.0.ip: 192.0.2.2");
        await ServedAsync("192.0.2.2:80");
        await UntilCountAsync(Kind.EndpointSlice, 1, OfWeb);
        await endpoints.DeleteAsync();
        await UntilCountAsync(Kind.EndpointSlice, 0, OfWeb);
    }

    [NodeTest("Service endpoint latency, thresholds")]
    [Trait("Duration", "long")]
    public async Task Endpoints_appear_soon()
    {
        await StartPodAsync("web");
        var seconds = new List<double>();
        for (var i = 0; i < 100; i++)
        {
            var watch = Stopwatch.StartNew();
            await CreateAsync(Kind.Service, $"web-{i}", "spec: {selector.app: web, ports: [{port: 80}]}");
            await Ref(Kind.Endpoints, $"web-{i}").UntilAsync("subsets: [{addresses: [{targetRef.name: web}]}]");
            seconds.Add(watch.Elapsed.TotalSeconds);
        }

        seconds.Sort();
        Assert.InRange(seconds[50], 0, 20);
        Assert.InRange(seconds[90], 0, 50);
    }

    static string[] Flatten(JsonObject endpoints) =>
        [
            .. (
                from subset in endpoints.Items("subsets")
                from address in subset.Items("addresses")
                from port in subset.Items("ports")
                select $"{address["ip"]}:{port["port"]}"
            ).Order(),
        ];

    static string[] Flatten(IEnumerable<JsonNode> slices) =>
        [
            .. (
                from slice in slices
                from endpoint in slice.Items("endpoints")
                from port in slice.Items("ports")
                select $"{endpoint.At("addresses.0")}:{port["port"]}"
            ).Order(),
        ];

    /// <summary>Waits until both the Endpoints and the slices of "web" have exactly these.</summary>
    Task ServedAsync(params string[] addresses) =>
        RetryAsync(async () =>
        {
            Assert.Equal(addresses.Order(), Flatten(await Ref(Kind.Endpoints, "web").GetAsync()));
            Assert.Equal(addresses.Order(), Flatten(await ListAsync(Kind.EndpointSlice, OfWeb)));
        });
}
