using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>The guards between namespaces that need a real ingress and agent.</summary>
public sealed class TeamTests
{
    [Fact]
    public async Task Neither_a_listener_nor_an_address_nor_a_variable_reaches_beyond_its_own()
    {
        await using var cluster = await TestCluster.StartAsync(1, ["--ingress-port", "8080"]);
        await cluster.ApplyAsync(Given.Site("shop", replicas: 1));
        await PodView.ReadyAsync(cluster, "shop", 1);
        var pod = (await cluster.ListAsync("pods")).Single();
        var doubling = Enumerable.Range(0, 30).Select(i => $"{{name: V{i + 1}, value: '$(V{i})$(V{i})'}}");
        await cluster.ApplyAsync(
            $$"""
            {apiVersion: v1, kind: Namespace, metadata: {name: other} }
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: doubling, namespace: other}
            spec:
              containers:
                - {name: a, image: "{{pod["spec"]!["containers"]![0]![
                "image"
            ]}}", env: [{name: V0, value: a}, {{string.Join(',', doubling)}}]}
            ---
            apiVersion: gateway.networking.k8s.io/v1
            kind: Gateway
            metadata: {name: outer}
            spec:
              gatewayClassName: orch
              listeners:
                - {name: own, port: 8080, protocol: HTTP, hostname: own.example}
                - {name: internal, port: 9000, protocol: HTTP, hostname: internal.example}
            ---
            apiVersion: gateway.networking.k8s.io/v1
            kind: HTTPRoute
            metadata: {name: shop}
            spec: {parentRefs: [{name: outer}], rules: [{backendRefs: [{name: shop, port: 80}]}]}
            """
        );
        var address = (await cluster.ListAsync("services")).Single(each => $"{each["metadata"]!["name"]}" == "shop")[
            "spec"
        ]!["clusterIP"];
        foreach (var home in (string[])["other", "default"])
            await cluster.ApplyAsync(
                $$"""
                apiVersion: v1
                kind: Service
                metadata: {name: alias, namespace: {{home}} }
                spec: {type: ExternalName, externalName: {{address}} }
                ---
                apiVersion: networking.k8s.io/v1
                kind: Ingress
                metadata: {name: alias, namespace: {{home}} }
                spec:
                  rules:
                    - host: {{home}}.example
                      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: alias, port: {number: 80} } } }]}
                """
            );

        await cluster.HoldsAsync(
            async () => (await StatusAsync("default"), await StatusAsync("own")) == ("200", "200"),
            "the namespace's own routes"
        );
        Assert.Equal(("503", "404"), (await StatusAsync("other"), await StatusAsync("internal")));
        await ShowsAsync("gateways", "PortUnavailable");
        await ShowsAsync("pods", "expands to more than 128 KiB");

        Task ShowsAsync(string kind, string text) =>
            cluster.HoldsAsync(
                async () => (await cluster.OrchAsync("get", kind, "-A", "-o", "json")).Output.Contains(text),
                text
            );

        async Task<string> StatusAsync(string site) =>
            (
                await cluster.Lan.Outer.TryAsync(
                    "curl",
                    "-s",
                    "-o",
                    "/dev/null",
                    "-w",
                    "%{http_code}",
                    "-H",
                    $"Host: {site}.example",
                    $"http://{cluster.Hosts[0].Address}:8080/"
                )
            ).Output;
    }
}
