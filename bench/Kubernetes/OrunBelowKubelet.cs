using Orchestrator.Testing.Clusters;

namespace Orchestrator.Bench;

/// <summary>A real Kubernetes node whose containerd starts containers with orun instead of runc.</summary>
static class OrunBelowKubelet
{
    public static async Task<IReadOnlyList<Result>> RunAsync()
    {
        await using var machine = await Machine.StartPeerAsync(Programs.Orun);
        var install = await Rollouts.HelmInstallAsync(machine);
        var scaleUp = await Rollouts.ScaleUpAsync(machine);
        await ExpectAsync("serving on port 8080", "logs", "deployment/web");
        await ExpectAsync("Hello from pod web-", "exec", "deployment/web", "--", "cat", "/www/index.html");
        await ExpectAsync(
            "hello\n",
            "run",
            "once",
            "--image=hello:1",
            "--restart=Never",
            "-i",
            "--rm",
            "--",
            "echo",
            "hello"
        );
        await Rollouts.ScaleDownAsync(machine);
        return [new("helm install --wait", install, "s"), new("1 to 100 ready replicas", scaleUp, "s")];

        async Task ExpectAsync(string text, params string[] arguments)
        {
            var result = await machine.RunAsync("kubectl", ["--namespace=scale", .. arguments]);
            if (!result.Output.Contains(text, StringComparison.Ordinal))
                throw new ShellException(result);
        }
    }
}
