using System.Diagnostics;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Bench;

/// <summary>Times what people type, from a program's start to its exit, on a small and on a large cluster of hollow nodes.</summary>
static class EverydayCommands
{
    const int Repeats = 3;

    /// <summary>FILE stands for one team's manifests, and N for a number that changes with each run.</summary>
    static readonly string[] OfBoth =
    [
        "get pods -n team-0",
        "get pods -A",
        "get pods -A -o wide",
        "get pods -A -o json",
        "get pods -A -o yaml",
        "get deployments -A",
        "get nodes",
        "get events -A",
        "describe deployment app-0 -n team-0",
        "describe pods -n team-0",
        "describe nodes",
        "apply -n team-0 -f FILE",
        "label deployment app-1 run=N --overwrite -n team-0",
        "scale deployment/app-2 --replicas=N -n team-0",
        "rollout status deployment/app-3 -n team-0",
        "rollout history deployment/app-3 -n team-0",
        "api-resources",
    ];

    static readonly string[] OfOrch =
    [
        "status",
        "status --risks",
        "why deployment/app-0 -n team-0",
        "plan -n team-0 -f FILE",
        "diff -n team-0 -f FILE",
        "history deployment/app-0 -n team-0",
        "cluster status",
    ];

    public static async Task<Result[]> MeasureAsync() =>
        [.. await OnAsync(nodes: 3, teams: 1, replicas: 2), .. await OnAsync(nodes: 100, teams: 30, replicas: 10)];

    static async Task<List<Result>> OnAsync(int nodes, int teams, int replicas)
    {
        const int Apps = 10;
        await using var cluster = await HollowCluster.StartAsync(nodes);
        var file = Path.Combine(cluster.Machine.Lan.Directory, "team.yaml");
        for (var team = teams - 1; team >= 0; team--)
        {
            await File.WriteAllLinesAsync(file, Enumerable.Range(0, Apps).Select(app => App(team, app, replicas)));
            await cluster.OrchAsync("create", "namespace", $"team-{team}");
            await cluster.OrchAsync("apply", "-n", $"team-{team}", "-f", file);
            for (var app = 0; app < Apps; app++)
                await cluster.Machine.AwaitReplicasAsync(
                    $"/apis/apps/v1/namespaces/team-{team}/deployments/app-{app}",
                    replicas
                );
        }

        List<Result> results = [];
        foreach (var command in OfBoth.Concat(OfOrch))
            await TimeAsync("orch", command, cluster.TryOrchAsync);
        foreach (var command in OfBoth)
            await TimeAsync("kubectl", command, arguments => cluster.Machine.RunAsync("kubectl", arguments));
        return results;

        async Task TimeAsync(string program, string command, Func<IReadOnlyList<string>, Task<ShellResult>> run)
        {
            var number = replicas;
            var median = await Row.MedianAsync(Repeats, async () =>
            {
                var arguments = command.Replace("FILE", file).Replace("=N", $"={++number}").Split(' ');
                var watch = Stopwatch.StartNew();
                var result = await run(arguments);
                // orch status and diff exit with 1 for what they find.
                return result.ExitCode == 0 || (result.ExitCode == 1 && result.Output.Length > 0)
                    ? new Row(command, watch.Elapsed.TotalSeconds, "s")
                    : throw new ShellException(result);
            });
            results.Add(new($"{teams * Apps * replicas:N0} pods: {program} {command}", median.Value, "s", Goal: 1));
        }
    }

    static string App(int team, int app, int replicas) =>
        """
            ---
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: app-@APP@}
            spec:
              replicas: @REPLICAS@
              selector: {matchLabels: {app: app-@APP@}}
              template:
                metadata: {labels: {app: app-@APP@}}
                spec:
                  topologySpreadConstraints:
                    - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: app-@APP@}}}
                  containers:
                    - name: main
                      image: registry.example/app-@APP@:1.0
                      ports: [{name: http, containerPort: 8080}]
                      envFrom: [{configMapRef: {name: app-@APP@}}]
                      readinessProbe: {httpGet: {path: /ready, port: http}}
                      resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 128Mi}}
            ---
            apiVersion: v1
            kind: ConfigMap
            metadata: {name: app-@APP@}
            data: {LOG_LEVEL: info}
            ---
            apiVersion: v1
            kind: Service
            metadata: {name: app-@APP@}
            spec: {selector: {app: app-@APP@}, ports: [{port: 80, targetPort: http}]}
            ---
            apiVersion: networking.k8s.io/v1
            kind: Ingress
            metadata: {name: app-@APP@}
            spec:
              rules:
                - host: app-@APP@.team-@TEAM@.example
                  http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: app-@APP@, port: {number: 80}}}}]}
            """.Replace("@APP@", $"{app}").Replace("@TEAM@", $"{team}").Replace("@REPLICAS@", $"{replicas}");
}
