using System.Diagnostics;
using Orchestrator.Testing;

namespace Orchestrator.Bench;

/// <summary>Starts real containers. Times are in seconds.</summary>
static class Rollouts
{
    public const int Replicas = 100;

    const int Installs = 3;
    const string Deployments = "/apis/apps/v1/namespaces/scale/deployments";

    /// <summary>The median of some installs of the demo's chart: two hooks, and two replicas with a readiness probe.</summary>
    public static async Task<double> HelmInstallAsync(Machine machine)
    {
        await machine.CreateNamespaceAsync("charts");
        List<double> times = [];
        for (var number = 0; number < Installs; number++)
        {
            var watch = Stopwatch.StartNew();
            await machine.RunAsync(
                "helm",
                "install",
                $"greeter-{number}",
                RepoRoot.Below("manifests", "chart"),
                "--namespace=charts",
                "--set=hooks.post=echo installed", // the chart's own needs DNS, which the peer has not
                "--wait"
            );
            times.Add(watch.Elapsed.TotalSeconds);
        }

        return times.Order().ElementAt(Installs / 2);
    }

    public static async Task<double> ScaleUpAsync(Machine machine)
    {
        await machine.CreateNamespaceAsync("scale");
        await machine.Api.PostAsync(Deployments, Deployment("web", replicas: 1));
        await machine.AwaitReplicasAsync($"{Deployments}/web", 1);
        var watch = Stopwatch.StartNew();
        await ScaleAsync(machine, Replicas);
        return watch.Elapsed.TotalSeconds;
    }

    /// <summary>Until the pods are gone, so that they burden no later measurement.</summary>
    public static async Task ScaleDownAsync(Machine machine)
    {
        await ScaleAsync(machine, 0);
        await machine.RunAsync("kubectl", "wait", "--for=delete", "pods", "--all", "-n", "scale", "--timeout=200s");
    }

    public static string Deployment(string name, int replicas) =>
        $$"""
            {
              "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "{{name}}"},
              "spec": {
                "replicas": {{replicas}}, "selector": {"matchLabels": {"app": "{{name}}"} },
                "template": {
                  "metadata": {"labels": {"app": "{{name}}"} },
                  "spec": {"containers": [{"name": "web", "image": "hello:1"}]}
                }
              }
            }
            """;

    static async Task ScaleAsync(Machine machine, int replicas)
    {
        await machine.Api.PatchAsync($"{Deployments}/web", $$"""{"spec": {"replicas": {{replicas}} } }""");
        await machine.AwaitReplicasAsync($"{Deployments}/web", replicas);
    }
}
