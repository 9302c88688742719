using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;
using Orchestrator.Testing.Kubernetes;

namespace Orchestrator.Cluster.Clients;

/// <summary>The leader is killed while <c>orch apply</c> changes several Services in each transaction.</summary>
[Collection(OnTheReusableCluster.Name)]
public sealed class WatchFailoverTests(DefaultCluster reusable)
{
    const int Services = 5;
    const int Rounds = 12;
    const string Namespace = "watched";

    [CondaFact("prometheus")]
    public async Task Informers_and_watches_get_each_event_once_across_a_leader_kill()
    {
        var cluster = await reusable.ResetAsync();
        var leader = await cluster.SomeLeaderAsync();
        var follower = cluster.Hosts.First(host => host != leader);
        await using var ns = await TestNamespace.CreateAsync(cluster, Namespace, follower);
        var leaderConfig = await cluster.KubeconfigAsync(leader);
        var start = JsonNode.Parse(await ns.KubectlAsync($"get --raw {Path}"))?.At("metadata.resourceVersion");
        await using var onFollower = Watch(start);
        await using var onLeader = Watch(start, $"--kubeconfig={leaderConfig}");
        await ApplyRoundAsync(cluster, 0);
        await ns.ApplyAsync(
            InCluster.Program(TestNamespace.Kubectl, InCluster.Reads("", "services"), "exec /start", follower.Name)
        );
        await PodView.ReadyAsync(cluster, TestNamespace.Kubectl, 1, Namespace);

        // Prometheus runs a client-go informer on each of the two servers, and counts their events.
        await using var prometheus = await StartPrometheusAsync(
            cluster,
            ns,
            leaderConfig,
            await cluster.KubeconfigAsync(follower)
        );
        await InformersCountAsync("add", Services);
        await ApplyRoundAsync(cluster, 1);
        await InformersCountAsync("update", Services);
        await ReceivedAsync(onLeader, 2 * Services);

        var killed = KillLeaderAsync();
        for (var round = 2; round < Rounds; round++)
            await Task.WhenAll(ApplyRoundAsync(cluster, round), round == Rounds / 2 ? killed : Task.CompletedTask);

        var all = await ReceivedAsync(onFollower, Rounds * Services);
        Assert.Equal(
            from round in Enumerable.Range(0, Rounds)
            from service in Enumerable.Range(0, Services)
            select $"s{service} {round}",
            all.Select(each => $"{each.At("metadata.name")} {each.At("metadata.annotations.round")}")
        );

        // The killed server's watch resumes on another one: from its last event, and from inside a transaction.
        await onLeader.EndedAsync(TimeSpan.FromSeconds(60));
        var seen = Events(onLeader);
        foreach (var kept in new[] { seen, seen[..(Services + 2)] })
        {
            await using var resumed = Watch(Versions(kept).Last());
            Assert.Equal(Versions(all), Versions([.. kept, .. await ReceivedAsync(resumed, all.Count - kept.Count)]));
        }

        // A client in a pod reaches the remaining servers.
        await cluster.HoldsAsync(
            async () =>
                (await cluster.TryOrchAsync("get", "endpointslice", "kubernetes", "-o", "json"))
                    is { ExitCode: 0 } slice
                && !slice.Output.Contains($"\"{leader.Address}\""),
            "the lost server to leave the kubernetes Service"
        );
        await cluster.HoldsAsync(
            async () =>
                (
                    await cluster.TryOrchAsync(
                        "exec",
                        "kubectl",
                        "-n",
                        Namespace,
                        "--",
                        "kubectl",
                        "get",
                        "--raw",
                        Path
                    )
                ).Output.Contains("ServiceList"),
            "a response in the pod"
        );

        // An informer that had to list again would count one update for all the rounds that it missed.
        cluster.Start(leader);
        await InformersCountAsync("update", (Rounds - 1) * Services);

        async Task KillLeaderAsync()
        {
            await ReceivedAsync(onLeader, 3 * Services);
            await leader.KillAsync();
        }

        RunningProgram Watch(string? version, params string[] options) =>
            ns.Start(TestNamespace.Kubectl, $"get --raw {Path}?watch=true&resourceVersion={version}", options);

        async Task InformersCountAsync(string type, int each)
        {
            var metrics = "";
            var counter = $"prometheus_sd_kubernetes_events_total{{event=\"{type}\",role=\"service\"}} {2 * each}\n";
            await Eventually.SparinglyAsync(
                async () =>
                    (
                        metrics = (
                            await cluster.Lan.Outer.TryAsync("curl", "-s", "-m", "5", "http://127.0.0.1:9090/metrics")
                        ).Output
                    ).Contains(counter)
                        ? metrics
                        : null,
                counter,
                () => string.Join('\n', Regex.Matches(metrics, ".*role=\"service\".*")) + prometheus.Output
            );
        }
    }

    static string Path => $"/api/v1/namespaces/{Namespace}/services";

    /// <summary>A retry of an apply that was committed changes nothing.</summary>
    static Task ApplyRoundAsync(TestCluster cluster, int round)
    {
        var services = Enumerable
            .Range(0, Services)
            .Select(service =>
                $$"""
                    apiVersion: v1
                    kind: Service
                    metadata: {name: s{{service}}, namespace: {{Namespace}}, annotations: {round: "{{round}}"} }
                    spec: {clusterIP: None}
                    """
            );
        return cluster.HoldsAsync(
            async () => (await cluster.TryApplyAsync(string.Join("\n---\n", services))).ExitCode == 0,
            $"round {round}"
        );
    }

    static async Task<RunningProgram> StartPrometheusAsync(
        TestCluster cluster,
        TestNamespace ns,
        params string[] kubeconfigs
    )
    {
        var informers = kubeconfigs.Select(path =>
            $"{{role: service, kubeconfig_file: {path}, namespaces: {{names: [{Namespace}]}}}}"
        );
        var config = await ns.WriteAsync(
            "prometheus.yaml",
            $"scrape_configs: [{{job_name: watched, kubernetes_sd_configs: [{string.Join(", ", informers)}]}}]"
        );
        return RunningProgram.Start(
            cluster.Lan.Outer.Enter(
                CondaPrograms.PathOf("prometheus"),
                $"--config.file={config}",
                $"--storage.tsdb.path={ns.PathOf("data")}",
                "--web.listen-address=127.0.0.1:9090"
            )
        );
    }

    static IEnumerable<string?> Versions(List<JsonNode> events) =>
        events.Select(each => each.At("metadata.resourceVersion"));

    static Task<List<JsonNode>> ReceivedAsync(RunningProgram watch, int count) =>
        Eventually.GetAsync(
            () => Events(watch) is var events && events.Count >= count ? events : null,
            $"{count} events",
            () => watch.Output
        );

    /// <summary>The objects of the complete lines.</summary>
    static List<JsonNode> Events(RunningProgram watch) =>
        [
            .. Regex
                .Matches(watch.Output, @"^\{.*\}(?=\n)", RegexOptions.Multiline)
                .Select(line => JsonNode.Parse(line.Value)?["object"])
                .OfType<JsonNode>(),
        ];
}
