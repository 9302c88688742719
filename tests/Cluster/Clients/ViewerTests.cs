using System.Text.RegularExpressions;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Clients;

[Collection(OnTheSharedCluster.Name)]
public sealed class ViewerTests(SharedCluster shared)
{
    [CondaFact("k9s")]
    public async Task K9s_shows_pods_logs_descriptions_deployments_and_nodes()
    {
        await using var ns = await TestNamespace.CreateAsync(shared.Cluster, "k9s");
        await ns.ApplyAsync(Given.Site("viewed", replicas: 1));
        await ns.RolledOutAsync("viewed");
        var pod = Assert.Single(await ns.PodsAsync("viewed"));
        var settings = Directory.CreateDirectory(ns.PathOf("../.config/k9s")).FullName;
        await File.WriteAllTextAsync($"{settings}/config.yaml", "k9s: {skipLatestRevCheck: true}"); // it would ask GitHub
        var log = ns.PathOf("k9s.log");
        var screen = "";

        await TmuxAsync([
            "new-session",
            "-d",
            "-x",
            "200",
            "-y",
            "50",
            .. ns.Command("k9s", $"--splashless --logFile={log}"),
        ]);
        try
        {
            await ShowsAsync($"{pod} .* 1/1 +Running");
            await TmuxAsync("send-keys", "l");
            await ShowsAsync("serving on port 8080");
            await TmuxAsync("send-keys", "Escape");
            await ShowsAsync($"{pod} .* 1/1 +Running");
            await TmuxAsync("send-keys", "d");
            await ShowsAsync("Controlled By: +ReplicaSet/viewed-");
            await TmuxAsync("send-keys", ":deployments", "Enter");
            await ShowsAsync("viewed +1/1 +1 +1 ");
            await TmuxAsync("send-keys", ":nodes", "Enter");
            await ShowsAsync("(?s)s1 +Ready.*s2 +Ready.*s3 +Ready");
            Assert.DoesNotMatch("ERR.*", await File.ReadAllTextAsync(log));
        }
        finally
        {
            await TmuxAsync("kill-server");
        }

        Task<ShellResult> TmuxAsync(params string[] arguments) =>
            Shell.RunAsync(["tmux", "-u", "-f", "/dev/null", "-S", ns.PathOf("tmux"), .. arguments]);

        Task ShowsAsync(string pattern) =>
            Eventually.SparinglyAsync(
                async () =>
                    Regex.IsMatch(screen = (await TmuxAsync("capture-pane", "-p")).Output, pattern) ? screen : null,
                pattern,
                () => screen + File.ReadAllText(log)
            );
    }

    [CondaFact("stern")]
    public async Task Stern_follows_the_pods_of_a_deployment_as_they_come_and_go()
    {
        await using var ns = await TestNamespace.CreateAsync(shared.Cluster, "stern");
        await ns.ApplyAsync(Given.Site("tailed", replicas: 1));
        await ns.RolledOutAsync("tailed");
        var first = Assert.Single(await ns.PodsAsync("tailed"));
        await using var stern = ns.Start("stern", "deployment/tailed");
        await stern.PrintsAsync($"{first} web serving on port 8080");

        await ns.KubectlAsync($"delete pod {first} {TestNamespace.TimeoutFlag}");
        await ns.RolledOutAsync("tailed");
        var second = Assert.Single(await ns.PodsAsync("tailed"));
        await stern.PrintsAsync($"{second} web serving on port 8080");
        await stern.PrintsAsync($"- {first} ");
    }
}
