using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Clients;

/// <summary>Real controllers, as pods with their own ServiceAccounts and no other configuration of the API.</summary>
[Collection(OnTheSharedCluster.Name)]
public sealed class OperatorTests(SharedCluster shared)
{
    TestCluster Cluster => shared.Cluster;

    [CondaFact("traefik")]
    public async Task Traefik_routes_by_a_custom_resource()
    {
        await using var ns = await TestNamespace.CreateAsync(Cluster, "traefik");
        string[] kinds =
        [
            "IngressRoute",
            "IngressRouteTCP",
            "IngressRouteUDP",
            "Middleware",
            "MiddlewareTCP",
            "ServersTransport",
            "ServersTransportTCP",
            "TLSOption",
            "TLSStore",
            "TraefikService",
        ];
        await ns.ApplyAsync(
            string.Join(
                "\n---\n",
                kinds.Select(kind =>
                    $$"""
                        apiVersion: apiextensions.k8s.io/v1
                        kind: CustomResourceDefinition
                        metadata: {name: {{kind.ToLowerInvariant()}}s.traefik.io}
                        spec:
                          group: traefik.io
                          scope: Namespaced
                          names: {kind: {{kind}}, plural: {{kind.ToLowerInvariant()}}s}
                          versions: [{name: v1alpha1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true} } }]
                        """
                )
            )
        );
        var traefik = InCluster.Program(
            "traefik",
            $"{InCluster.Reads("traefik.io", "'*'")}, {InCluster.Reads("", "services, secrets, configmaps")}, {InCluster.Reads("discovery.k8s.io", "endpointslices")}",
            "exec traefik --entrypoints.web.address=:8000 --providers.kubernetescrd.namespaces=traefik --providers.kubernetescrd.disableclusterscoperesources --global.checknewversion=false"
        );
        await ns.ApplyAsync(
            $$"""
            {{traefik}}
            ---
            {{Given.Pod("routed", "exec /start", labels: "{app: routed}")}}
            ---
            apiVersion: v1
            kind: Service
            metadata: {name: routed}
            spec: {selector: {app: routed}, ports: [{port: 8080}]}
            ---
            apiVersion: traefik.io/v1alpha1
            kind: IngressRoute
            metadata: {name: routed}
            spec: {routes: [{kind: Rule, match: Host(`routed.example`), services: [{name: routed, port: 8080}]}]}
            """
        );
        await RespondsAsync(ns, "traefik", "8000/", "Hello from pod routed");
        await ns.KubectlAsync("delete ingressroute routed");
        await RespondsAsync(ns, "traefik", "8000/", "404");
    }

    [CondaFact("prometheus")]
    public async Task Prometheus_discovers_and_scrapes_a_pod()
    {
        await using var ns = await TestNamespace.CreateAsync(Cluster, "prometheus");
        const string Config =
            "scrape_configs: [{job_name: pods, scrape_interval: 1s, kubernetes_sd_configs: [{role: pod, namespaces: {own_namespace: true}}]}]";
        await ns.ApplyAsync(
            $"""
            {InCluster.Program(
                "prometheus",
                InCluster.Reads("", "pods"),
                $"echo '{Config}' >prometheus.yml; exec prometheus"
            )}
            ---
            {Given.Pod("scraped", "echo answer 42 >/www/metrics; httpd -p 80 -h /www; exec /start")}
            """
        );
        await RespondsAsync(ns, "prometheus", "9090/api/v1/query?query=answer", "\"42\"");
    }

    [CondaFact("kube-scheduler")]
    public async Task Kube_scheduler_wins_its_election_and_places_the_pod_that_names_it()
    {
        await using var ns = await TestNamespace.CreateAsync(Cluster, "scheduler");
        foreach (var role in (string[])["system:kube-scheduler", "system:volume-scheduler"])
            await ns.KubectlAsync(
                $"create clusterrolebinding second-{role} --clusterrole={role} --serviceaccount=scheduler:kube-scheduler"
            );
        await ns.KubectlAsync(
            "create rolebinding second-scheduler -n kube-system --role=extension-apiserver-authentication-reader --serviceaccount=scheduler:kube-scheduler"
        );
        const string Config = """
            {"apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration", "profiles": [{"schedulerName": "second"}],
             "leaderElection": {"leaderElect": true, "resourceNamespace": "scheduler"}}
            """;
        await ns.ApplyAsync(
            $$"""
            {{InCluster.Program("kube-scheduler", "", $"echo '{Config}' >config; exec kube-scheduler --config=config")}}
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: placed, labels: {app: placed} }
            spec: {schedulerName: second, containers: [{name: main, image: "hello:1"}]}
            """
        );
        await PodView.ReadyAsync(Cluster, "placed", 1, ns.Name);
        Assert.StartsWith("kube-scheduler_", await ns.GetAsync("lease kube-scheduler", "{.spec.holderIdentity}"));
        Assert.Contains(
            "system:serviceaccount:scheduler:kube-scheduler",
            (await Cluster.OrchAsync("history", "pod/placed", "-n", ns.Name)).Output
        );
    }

    async Task RespondsAsync(TestNamespace ns, string app, string portAndPath, string expected)
    {
        var pod = Assert.Single(await PodView.ReadyAsync(Cluster, app, 1, ns.Name));
        var node = Cluster.Hosts.Single(host => host.Name == pod.Node);
        await using var log = RunningProgram.Start(Cluster.OrchCommand(["logs", "-f", app, "-n", ns.Name]));
        await Eventually.SparinglyAsync(
            async () =>
                (await node.CurlAsync("-H", "Host: routed.example", $"http://{pod.Ip}:{portAndPath}")).Output
                    is var page
                && page.Contains(expected)
                    ? page
                    : null,
            expected,
            () => log.Output
        );
    }
}
