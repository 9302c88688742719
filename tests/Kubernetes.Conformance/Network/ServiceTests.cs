namespace Orchestrator.Kubernetes.Conformance.Network;

public sealed class ServiceTests : ConformanceTest
{
    const string Http = "ports: [{name: http, port: 80, targetPort: 8080}]";

    [NodeTest]
    [Row(["Service, change type, ExternalName to ClusterIP"], "ClusterIP")]
    [Row(["Service, change type, ExternalName to NodePort"], "NodePort")]
    public async Task An_external_name_becomes_a_reachable_service(string type)
    {
        var service = await CreateAsync(
            Kind.Service,
            "web",
            "spec: {type: ExternalName, externalName: one.example.com, selector.app: web}"
        );
        service.Created.Shows("spec.clusterIP: null");
        var changed = await service.UpdateAsync($"spec: {{type: $0, externalName: null, {Http}}}", type);
        await CreatePodAsync("web");
        var client = await StartPodAsync("client");
        foreach (var address in await AddressesAsync(changed))
            await UntilOutputAsync(client, Fetch(address), "web 8080 GET /");
    }

    [NodeTest]
    [Row(
        ["Service, ClusterIP type, session affinity to None", "Service, ClusterIP type, session affinity to ClientIP"],
        "ClusterIP"
    )]
    [Row(
        [
            "Service, NodePort Service",
            "Service, NodePort type, session affinity to None",
            "Service, NodePort type, session affinity to ClientIP",
        ],
        "NodePort"
    )]
    [Trait("Duration", "long")]
    public async Task Session_affinity_is_switched_off_and_on(string type)
    {
        const int Requests = 16;
        var service = await CreateAsync(
            Kind.Service,
            "web",
            $"spec: {{type: $0, selector.app: web, sessionAffinity: ClientIP, {Http}}}",
            type
        );
        await CreateWorkloadAsync(Kind.Deployment, 3);
        var client = await StartPodAsync("client");
        await ReadyPodsAsync(3);
        var addresses = await AddressesAsync(service.Created);
        await BackendsAsync(1);
        await service.UpdateAsync("spec.sessionAffinity: None");
        await BackendsAsync(3);
        await service.UpdateAsync("spec.sessionAffinity: ClientIP");
        await BackendsAsync(1);

        async Task BackendsAsync(int count)
        {
            foreach (var address in addresses)
            {
                await RetryAsync(async () =>
                {
                    var responses = await ExecAsync(
                        client,
                        $"for i in $(seq {Requests}); do {Fetch(address)} || break; done"
                    );
                    Assert.Equal((Requests, count), (responses.Length, responses.Distinct().Count()));
                });
            }
        }
    }

    [NodeTest("Service, should serve endpoints on same port and different protocols.")]
    public async Task One_port_serves_tcp_and_udp_each_on_its_own()
    {
        const string Tcp = "{name: tcp, port: 80, targetPort: 8080}",
            Udp = "{name: udp, port: 80, targetPort: 8081, protocol: UDP}";
        var service = await CreateAsync(Kind.Service, "web", $"spec: {{selector.app: web, ports: [{Tcp}, {Udp}]}}");
        await CreatePodAsync("web");
        var (client, address) = (await StartPodAsync("client"), service.Created.Text("spec.clusterIP"));
        var both = $"{Fetch(address)}; netcheck udp {address} 80";
        await UntilOutputAsync(client, both, "web 8080 GET /", "web 8081");
        await RetryAsync(async () =>
            Assert.Contains(await ListAsync(Kind.EndpointSlice), slice =>
                slice.Has(
                    "endpoints: [{targetRef.name: web}], ports: [{name: tcp, protocol: TCP, port: 8080}, {name: udp, protocol: UDP, port: 8081}]"
                )
            )
        );
        await service.UpdateAsync($"spec.ports: [{Tcp}]");
        await UntilOutputAsync(client, both, "web 8080 GET /");
        await service.UpdateAsync($"spec.ports: [{Udp}]");
        await UntilOutputAsync(client, both, "web 8081");
    }

    [NodeTest]
    [Row(["EndpointSlice, multiple IPs, multiple ports"], "two")]
    [Row(["EndpointSlice, single IP, multiple ports"], "one")]
    public async Task Slices_of_a_service_without_selector_are_served(string secondPod)
    {
        const string Script = "exec netcheck serve http:8080 http:8090";
        var service = await CreateAsync(Kind.Service, "web", "spec.ports: [{name: a, port: 80}, {name: b, port: 81}]");
        var first = await StartPodAsync("one", Script);
        var second = secondPod == "one" ? first : await StartPodAsync(secondPod, Script);
        foreach (var (name, pod, port) in new[] { ("a", first, 8080), ("b", second, 8090) })
        {
            await CreateAsync(
                Kind.EndpointSlice,
                name,
                "metadata.labels: {'kubernetes.io/service-name': web}, addressType: IPv4, endpoints: [{addresses: [$0], conditions.ready: true}], ports: [{name: $1, port: $2}]",
                pod.Created.At("status.podIP"),
                name,
                port
            );
        }

        var address = service.Created.Text("spec.clusterIP");
        await UntilOutputAsync(
            await StartPodAsync("client"),
            $"{Fetch($"{address}:80")}; {Fetch($"{address}:81")}",
            "one 8080 GET /",
            $"{secondPod} 8090 GET /"
        );
    }

    [NodeTest(
        "Conformance tests minimum number of nodes.",
        "Networking, intra pod http",
        "Networking, intra pod udp",
        "Networking, intra pod http, from node | communication: http",
        "Networking, intra pod http, from node | communication: udp"
    )]
    public async Task Pods_on_every_node_are_reached_from_a_pod_and_from_a_node()
    {
        var nodes = await NodesAsync();
        Assert.True(nodes.Count >= 2, "two untainted nodes are needed");
        var servers = await Task.WhenAll(
            nodes.Select((node, i) => StartPodAsync($"server-{i}", Serve, "nodeSelector: $0", On(node)))
        );
        foreach (
            var client in await Task.WhenAll(
                StartPodAsync("client"),
                StartPodAsync("on-host", "exec netcheck serve", "hostNetwork: true")
            )
        )
        foreach (var server in servers)
        {
            var address = server.Created.Text("status.podIP");
            await UntilOutputAsync(
                client,
                $"{Fetch($"{address}:8080")}; netcheck udp {address} 8081",
                $"{server.Name} 8080 GET /",
                $"{server.Name} 8081"
            );
        }
    }

    [NodeTest("Scheduling, HostPort matching and HostIP and Protocol not-matching")]
    public async Task A_host_port_is_shared_by_different_addresses_and_protocols()
    {
        const string Spec =
            "nodeSelector: $0, containers.0.ports: [{hostPort: 54323, hostIP: $1, protocol: $2, containerPort: $3}]";
        var node = (await NodesAsync())[0];
        var address = AddressOf(node);
        await StartPodAsync("loopback", Serve, Spec, On(node), "127.0.0.1", "TCP", 8080);
        await StartPodAsync("tcp", Serve, Spec, On(node), address, "TCP", 8080);
        await StartPodAsync("udp", Serve, Spec, On(node), address, "UDP", 8081);
        await UntilOutputAsync(
            await StartPodAsync("client", "exec netcheck serve", "hostNetwork: true, nodeName: $0", node.Name()),
            $"{Fetch("127.0.0.1:54323")}; {Fetch($"{address}:54323")}; netcheck udp {address} 54323",
            "loopback 8080 GET /",
            "tcp 8080 GET /",
            "udp 8081"
        );
    }

    [NodeTest("Proxy, validate Proxy responses", "Proxy, validate ProxyWithPath responses")]
    public async Task The_proxy_defaults_to_port_80_and_redirects_reads_without_a_path()
    {
        var service = await CreateAsync(Kind.Service, "web", "spec: {selector.app: web, ports: [{port: 80}]}");
        foreach (var target in new[] { await StartPodAsync("web", "exec netcheck serve http:80"), service })
        foreach (var method in new[] { "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS" })
        {
            await RetryAsync(async () =>
            {
                var response = await Api.SendAsync(method, $"{target}/proxy/some/path");
                Assert.Equal(
                    (200, method == "HEAD" ? "" : $"web 80 {method} /some/path\n"),
                    (response.Code, response.Text)
                );
            });
            var bare = await Api.SendAsync(method, $"{target}/proxy?a=b");
            Assert.Equal(method is "GET" or "HEAD" ? 301 : 200, bare.Code);
            if (bare.Code == 200)
                Assert.Equal($"web 80 {method} /?a=b\n", bare.Text);
        }
    }

    [NodeTest("Proxy through apiserver to a Service")]
    [Trait("Duration", "long")]
    public async Task The_proxy_finds_ports_and_rewrites_links()
    {
        await CreateAsync(Kind.Service, "web", $"spec: {{selector.app: web, {Http}}}");
        await StartPodAsync("web", Serve, "containers.0.ports: [{containerPort: 8080}]");
        foreach (
            var target in new[]
            {
                "pods/web",
                "pods/web:8080",
                "pods/http:web:8080",
                "services/web:80",
                "services/web:http",
                "services/http:web:http",
            }
        )
        {
            var proxy = $"/api/v1/namespaces/{Namespace}/{target}/proxy";
            await RetryAsync(async () =>
                Assert.Equal("web 8080 GET /\n", (await Api.SendAsync("GET", $"{proxy}/")).Text)
            );
            Assert.Equal($"<a href=\"{proxy}/next\">next</a>", (await Api.SendAsync("GET", $"{proxy}/link")).Text);
        }
    }

    static string Fetch(string address) => $"timeout 5 wget -qO- {address}";

    /// <summary>Its name, its cluster IP, and its port on every node.</summary>
    async Task<string[]> AddressesAsync(JsonNode service) =>
        [
            service.Name(),
            service.Text("spec.clusterIP"),
            .. service.Has("spec.type: NodePort")
                ? (await NodesAsync()).Select(node => $"{AddressOf(node)}:{service.Text("spec.ports.0.nodePort")}")
                : [],
        ];
}
