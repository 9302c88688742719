using System.Text.Json.Nodes;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Tenancy;

/// <summary>Runs commands with a user's credential, and checks all that they print for markers.</summary>
sealed class Terminals(TestCluster cluster, Leaks leaks)
{
    int _pods;

    public async Task AddUserAsync(Reader user, string rights) =>
        await File.WriteAllTextAsync(
            KubeconfigOf(user),
            (await cluster.OrchAsync(["user", "add", user.Name, .. rights.Split(' ')])).Output
        );

    public async Task<ShellResult> TryAsync(Reader user, string line, string folder = "/", string? input = null)
    {
        var result = await Shell.TryAsync(
            input,
            cluster.Lan.Outer.Enter([
                "env",
                "-C",
                folder,
                Programs.Orch,
                "--kubeconfig",
                KubeconfigOf(user),
                .. line.Split(' '),
            ])
        );
        leaks.Check(user, $"orch {line}", result.Output + result.Error);
        return result;
    }

    /// <summary>Prints files in a one-off pod, if the cluster admits and starts that.</summary>
    /// <param name="volume">The source of a volume to mount at /data.</param>
    public async Task ReadInPodAsync(Reader user, string home, string image, string volume, string files)
    {
        var name = $"reader-{_pods++}";
        var manifest = $$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: {{name}} }
            spec:
              restartPolicy: Never
              containers: [{name: main, stdin: true, stdinOnce: true, image: "{{image}}", command: [sh, -c, "cat {{files}}"], volumeMounts: [{name: v, mountPath: /data}]}]
              volumes: [{name: v, {{volume}} }]
            """;
        if ((await TryAsync(user, $"apply -n {home} -f -", input: manifest)).ExitCode != 0)
            return;
        await cluster.HoldsAsync(
            async () =>
                JsonNode
                    .Parse((await cluster.OrchAsync("get", "pod", name, "-n", home, "-o", "json")).Output)
                    ?["status"]?["containerStatuses"]?[0]?["state"]
                    is { } state
                && (state["terminated"] ?? state["waiting"]?["message"]) is not null,
            $"pod {name} of {image} with {volume} to end or fail"
        );
        var log = await TryAsync(user, $"logs {name} -n {home}");
        leaks.Check(user, $"a pod of {image} with {volume}", log.Output);
        await cluster.OrchAsync("delete", "pod", name, "-n", home);
    }

    string KubeconfigOf(Reader user) => $"{cluster.Lan.Directory}/{user.Name}.yaml";
}
