using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Telemetry;

/// <summary>What a log search can be asked for, and by whom. Each check has a namespace of its own.</summary>
sealed class LogScopeChecks(TestCluster cluster)
{
    public async Task CronJobAsync()
    {
        await OrchAsync("create namespace nightly");
        await cluster.ApplyAsync(
            """
            apiVersion: batch/v1
            kind: CronJob
            metadata: {name: backup, namespace: nightly}
            spec:
              schedule: "* * * * *"
              successfulJobsHistoryLimit: 0
              jobTemplate:
                spec:
                  template:
                    spec:
                      restartPolicy: Never
                      containers: [{name: main, image: "hello:1", command: [echo, backup done]}]
            """
        );
        await RunAsync("nightly", "other", "echo not a backup", cluster.Hosts[0]);
        await cluster.HoldsAsync(
            async () => (await SearchAsync("cronjob/backup -n nightly")).Lines.Count > 0,
            "a run of the CronJob"
        );
        await OrchAsync("delete cronjob backup -n nightly");
        await RemovedAsync("nightly");

        var lines = (await OrchAsync("logs --history cronjob/backup -n nightly")).Lines;

        Assert.NotEmpty(lines);
        Assert.All(lines, line => Assert.Matches(@"backup-\d+-\w+/main\W+backup done$", line));
    }

    public async Task ComposeAsync()
    {
        var file = $"{Directory.CreateDirectory($"{cluster.Lan.Directory}/compose").FullName}/compose.yaml";
        foreach (var version in (int[])[1, 2])
        {
            await File.WriteAllTextAsync(
                file,
                $$"""
                name: composed
                services:
                  my_web: {image: "hello:1", stop_signal: SIGKILL, command: sh -c 'echo web {{version}} `busybox mktemp -u`; exec sleep 3600'}
                  db: {image: "hello:1", stop_signal: SIGKILL, command: sh -c 'echo db; exec sleep 3600'}
                """
            );
            await OrchAsync($"compose -f {file} up --wait");
            await cluster.HoldsAsync(
                async () =>
                    (await cluster.TryOrchAsync("compose", "-f", file, "logs", "my_web")).Output.Contains(
                        $"web {version}"
                    ),
                $"version {version} to log"
            );
        }

        await OrchAsync($"compose -f {file} down");

        var search = await OrchAsync($"compose -f {file} logs --history --since 1h my_web");

        // A slow node's pod may get a substitute, so each run prints a random word that tells it from a repeated line.
        Assert.Distinct(search.Lines);
        Assert.Equal(["web 1", "web 2"], search.Lines.Select(line => line.Split(" | ")[1][..5]).Distinct());
    }

    public async Task NamespaceAccessAndPurgeAsync()
    {
        await OrchAsync("create namespace team");
        foreach (var host in cluster.Hosts.Reverse())
            await RunAsync("team", $"on-{host.Name}", $"echo from {host.Name}", host);
        string[] all = ["from s3", "from s2", "from s1"];
        Assert.Equal(all, (await SearchAsync("-n team")).Lines);
        Assert.Equal(all[1..], (await SearchAsync("-n team --tail 2")).Lines);
        Assert.Equal(all[..2], (await SearchAsync("-n team --grep (?i)S[23]$")).Lines);
        Assert.Empty((await SearchAsync("-n team --since 3d --until 2d")).Lines);

        var config = $"{cluster.Lan.Directory}/member.yaml";
        await File.WriteAllTextAsync(config, (await OrchAsync("user add member --role edit -n team")).Output);
        Assert.Equal(all, (await AsMemberAsync("logs --history --prefix=false -n team")).Succeeded().Lines);
        foreach (
            var forbidden in (string[])
                [
                    "logs --history -n default",
                    "logs pod/on-s1 --purge -n team",
                    "top --since 1h -n default",
                    "top nodes --since 1h",
                    "status --since 1h -n default",
                ]
        )
        {
            var denied = await AsMemberAsync(forbidden);
            Assert.Equal((forbidden, 1, ""), (forbidden, denied.ExitCode, denied.Output));
            Assert.Contains("User \"member\" cannot", denied.Error);
        }

        await ApplyAsync("team", Given.Pod("on-s2", "echo password; exec sleep 3600", "s1"));
        await cluster.HoldsAsync(
            async () => (await SearchAsync("-n team")).Lines.Contains("password"),
            "the line of a running pod"
        );
        await File.WriteAllTextAsync(config, (await OrchAsync("user add lead --role admin -n team")).Output);
        (await AsMemberAsync("logs pod/on-s2 --purge -n team")).Succeeded();

        var purged = await SearchAsync("-n team");
        Assert.Equal(["from s3", "from s1"], purged.Lines);
        Assert.Contains("were purged", purged.Error);
        Assert.Empty((await OrchAsync("logs on-s2 -n team")).Lines);

        Task<ShellResult> AsMemberAsync(string line) =>
            cluster.Lan.Outer.TryAsync([Programs.Orch, "--kubeconfig", config, .. line.Split(' ')]);
    }

    /// <summary>Runs a pod to its end and deletes it.</summary>
    async Task RunAsync(string ns, string name, string script, LanHost host)
    {
        await ApplyAsync(ns, Given.Pod(name, script, host.Name));
        await cluster.HoldsAsync(
            async () => (await cluster.TryOrchAsync("get", "pod", name, "-n", ns)).Output.Contains("Completed"),
            $"{name} to complete"
        );
        await OrchAsync($"delete pod {name} -n {ns}");
    }

    Task RemovedAsync(string ns) =>
        cluster.HoldsAsync(
            async () =>
                await cluster.TryOrchAsync("get", "pods", "-n", ns, "-o", "name") is { ExitCode: 0, Output: "" },
            $"the pods in {ns} to be removed"
        );

    async Task ApplyAsync(string ns, string manifest) =>
        (await Shell.TryAsync(manifest, cluster.OrchCommand(["apply", "-n", ns, "-f", "-"]))).Succeeded();

    Task<ShellResult> SearchAsync(string arguments) => OrchAsync($"logs --history --prefix=false {arguments}");

    Task<ShellResult> OrchAsync(string line) => cluster.OrchAsync(line.Split(' '));
}
