using System.Text.Json.Nodes;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Clients;

/// <summary><c>orch why</c>, <c>orch status</c> and Prometheus, on what real controllers and agents report.</summary>
[Collection(OnTheSharedCluster.Name)]
public sealed class ObservabilityTests(SharedCluster shared)
{
    const string Site = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: shop}
        spec:
          selector: {matchLabels: {app: shop}}
          strategy: {type: Recreate}
          template:
            metadata: {labels: {app: shop}}
            spec:
              terminationGracePeriodSeconds: 1
              containers:
                - name: web
                  image: hello:1
                  command: [/bin/sh, -c, 'echo "database is $DB"; [ $DB = good ] || exit 3; exec busybox httpd -f -p $PORT']
                  env: [{name: DB, value: good}, {name: PORT, value: '80'}]
                  resources: {requests: {cpu: 10m}}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: shop}
        spec: {selector: {app: shop}, ports: [{port: 80}]}
        ---
        apiVersion: networking.k8s.io/v1
        kind: Ingress
        metadata: {name: shop}
        spec:
          rules:
            - host: diagnosed.example
              http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: shop, port: {number: 80}}}}]}
        """;

    TestCluster Cluster => shared.Cluster;

    [CondaFact("kubectl")]
    public async Task Why_follows_a_503_to_the_change_that_caused_it_and_its_advice_repairs_it()
    {
        await using var ns = await TestNamespace.CreateAsync(Cluster, "diagnosed");
        await ns.ApplyAsync(Site);
        await HealthyAsync();

        await ns.KubectlAsync("set env deployment/shop DB=missing");

        var why = "";
        await Eventually.HoldsAsync(
            async () =>
                (why = (await Cluster.OrchAsync("why", "ingress/shop", "-n", ns.Name)).Output).Contains(
                    "| database is missing"
                ) && why.Contains("responds with 503"),
            "the crash loop's log",
            () => why
        );
        Assert.Matches(
            """
            ^ingress/shop: responds with 503 for diagnosed.example/
            (?:  Served.*\n)?  because service/shop: no ready endpoints
                because deployment/shop: .*
                  last change: deployment/shop by admin at .*
                    .*env\[DB\].value: good -> missing
                  to undo it: orch rollback .*
                  because pod/shop-\S+: container web keeps crashing: exit code 3
            """,
            why
        );
        var status = await Cluster.TryOrchAsync("status", "-n", ns.Name);
        Assert.Matches(@"Servers: +3 of 3 healthy\nNodes: +3 of 3 ready\n", status.Output);
        await Cluster.OrchAsync(why.Split("to undo it: orch ")[1].Split('\n')[0].Split(' '));
        await HealthyAsync();

        Task HealthyAsync() =>
            Cluster.HoldsAsync(
                async () =>
                    await Cluster.TryOrchAsync("status", "-n", ns.Name) is { ExitCode: 0 } found
                    && found.Output.Contains("1 of 1 ready in diagnosed\nUndo:     back to ", StringComparison.Ordinal)
                    && found.Output.EndsWith(")\n\nNo problems.\n", StringComparison.Ordinal),
                "a healthy namespace"
            );
    }

    [CondaFact("kubectl")]
    public async Task A_viewer_learns_why_requests_fail_and_only_an_administrator_tests_the_machines()
    {
        await using var ns = await TestNamespace.CreateAsync(Cluster, "measured");
        await ns.ApplyAsync(
            Site.Replace("'80'", "'3000'").Replace("diagnosed.example", "measured.example").Replace("good", "hunter2")
        );
        var viewer = await ns.WriteAsync(
            "viewer",
            (await Cluster.OrchAsync("user", "add", "measurer", "--role=view", "-n", ns.Name)).Output
        );
        var checking = Cluster.TryOrchAsync("cluster", "check", "--bundle", ns.PathOf("bundle.json"));

        var status = "";
        await Eventually.HoldsAsync(
            async () =>
                await Cluster.StatusOfPageAsync(Cluster.Hosts[0], "measured.example") == "502"
                && (
                    status = (await Cluster.TryOrchAsync("status", "-n", ns.Name, "--kubeconfig", viewer)).Output
                ).Contains("failed: 502, connection refused")
                && status.Contains("nothing listens on 80; the pod listens on 3000"),
            "the failing route and its cause",
            () => status
        );

        Assert.EndsWith("24 passed, 0 failed, 0 unknown.\n", (await checking).Succeeded().Output);
        var bundle = await File.ReadAllTextAsync(ns.PathOf("bundle.json"));
        Assert.Contains("measured.example", bundle);
        Assert.DoesNotContain("hunter2", bundle);
        Assert.Contains("forbidden", (await Cluster.TryOrchAsync("cluster", "check", "--kubeconfig", viewer)).Error);
    }

    [CondaFact("prometheus")]
    public async Task Prometheus_scrapes_the_cluster_with_a_token()
    {
        await using var ns = await TestNamespace.CreateAsync(Cluster, "scraped");
        await ns.ApplyAsync(Site.Split("---")[0]);
        await ns.KubectlAsync("create serviceaccount prometheus");
        await ns.KubectlAsync("create clusterrole scraped --verb=get --non-resource-url=/metrics/cluster,/metrics");
        await ns.KubectlAsync(
            "create clusterrolebinding scraped --clusterrole=scraped --serviceaccount=scraped:prometheus"
        );
        await ns.KubectlAsync(
            "create clusterrole scraped-nodes --verb=get,list,watch --resource=nodes,nodes/metrics,nodes/proxy,services,endpoints,pods"
        );
        await ns.KubectlAsync(
            "create clusterrolebinding scraped-nodes --clusterrole=scraped-nodes --serviceaccount=scraped:prometheus"
        );
        await ns.RolledOutAsync("shop");
        var token = await ns.WriteAsync("token", await ns.KubectlAsync("create token prometheus"));
        var ca = await ns.WriteAsync("ca.crt", await ns.GetAsync("configmap/kube-root-ca.crt", @"{.data.ca\.crt}"));
        var config = await ns.WriteAsync(
            "prometheus.yaml",
            $$"""
            scrape_configs:
              - job_name: orch
                scrape_interval: 5s
                scheme: https
                metrics_path: /metrics/cluster
                authorization: {credentials_file: {{token}} }
                tls_config: {ca_file: {{ca}} }
                static_configs: [{targets: ["{{Cluster.Hosts[1].Address}}:6440"]}]
              - job_name: apiserver
                {{Discovered("endpoints", verify: true)}}
                relabel_configs:
                  - source_labels: [__meta_kubernetes_namespace, __meta_kubernetes_service_name, __meta_kubernetes_endpoint_port_name]
                    regex: default;kubernetes;https
                    action: keep
              - job_name: nodes
                {{Discovered("node", verify: false)}}
              - job_name: cadvisor
                metrics_path: /metrics/cadvisor
                {{Discovered("node", verify: false)}}
              - job_name: proxied
                {{Discovered("node", verify: true)}}
                relabel_configs:
                  - {target_label: __address__, replacement: "{{Cluster.Hosts[1].Address}}:6440"}
                  - source_labels: [__meta_kubernetes_node_name]
                    target_label: __metrics_path__
                    replacement: /api/v1/nodes/$1/proxy/metrics/resource
            """
        );
        await using var prometheus = RunningProgram.Start(
            Cluster.Lan.Outer.Enter(
                CondaPrograms.PathOf("prometheus"),
                $"--config.file={config}",
                $"--storage.tsdb.path={ns.PathOf("data")}",
                "--web.listen-address=127.0.0.1:9091"
            )
        );

        // The joins that published dashboards use.
        await YieldsAsync(
            """
            container_cpu_usage_seconds_total{job="orch",namespace="scraped",image!=""} > 0
              and on(pod) container_memory_working_set_bytes{job="orch",container="web"} > 0
              and on(pod) container_memory_rss{job="orch"} > 0
              and on(pod) container_network_transmit_bytes_total{job="orch"}
              and on(pod) kube_pod_status_phase{phase="Running"} == 1
              and on(pod) kube_pod_container_resource_requests{resource="cpu",unit="core"} == 0.01
              and on(node) kube_node_status_condition{condition="Ready",status="true"} == 1
              and on(node) node_cpu_usage_seconds_total > 0
              and on(namespace) kube_deployment_status_replicas_available{deployment="shop"} == 1
            """
        );
        await YieldsAsync(
            """
            sum(apiserver_request_total{verb="POST",resource="serviceaccounts",subresource="token",code="201"}) > 0
              and histogram_quantile(0.5, sum by(le) (apiserver_request_duration_seconds_bucket{verb="GET"})) > 0
              and min(apiserver_storage_objects{resource="nodes"}) == 3
              and sum(up{job="apiserver"}) == 3
            """
        );
        await YieldsAsync(
            """
            sum(up{job=~"nodes|cadvisor|proxied"}) == 9
              and count(kubelet_node_name) == 3
              and count(container_memory_working_set_bytes{namespace="scraped",container="web"} > 0) == 3
            """
        );
        Assert.Contains("Forbidden", (await ns.TryKubectlAsync("get --raw /metrics/cluster --as=someone")).Error);
        await ns.KubectlAsync("delete clusterrole,clusterrolebinding scraped scraped-nodes");

        // As the Prometheus chart finds and scrapes its targets, but from outside of a pod.
        string Discovered(string role, bool verify) =>
            $$"""
                scheme: https
                    scrape_interval: 10s
                    bearer_token_file: {{token}}
                    tls_config: {ca_file: {{ca}}, insecure_skip_verify: {{!verify}} }
                    kubernetes_sd_configs:
                      - role: {{role}}
                        api_server: https://{{Cluster.Hosts[0].Address}}:6440
                        bearer_token_file: {{token}}
                        tls_config: {ca_file: {{ca}} }
                """;

        Task YieldsAsync(string query) =>
            Eventually.SparinglyAsync(
                async () =>
                    await Cluster.Lan.Outer.TryAsync(
                        "curl",
                        "-sf",
                        "-m",
                        "5",
                        "--data-urlencode",
                        $"query={query}",
                        "http://127.0.0.1:9091/api/v1/query"
                    )
                        is { ExitCode: 0 } response
                        ? (JsonNode.Parse(response.Output)?["data"]?["result"] as JsonArray)?.SingleOrDefault()
                        : null,
                query,
                () => prometheus.Output
            );
    }
}
