using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>Containers don't depend on the daemon that started them.</summary>
[Collection(nameof(SingleHostCluster))]
public sealed class AgentRestartTests(SingleHostCluster reusable)
{
    [Fact]
    public async Task Containers_outlive_a_killed_orchd_are_taken_up_again_and_an_end_meanwhile_is_noticed()
    {
        var cluster = await reusable.ResetAsync();
        var host = cluster.Hosts[0];
        await cluster.ApplyAsync(Given.Site("staying", replicas: 2));
        await cluster.ApplyAsync(Given.Pod("ending", "echo again; exec sleep 1000", restart: "Always"));
        var pods = await PodView.ReadyAsync(cluster, "staying", 2);
        var ending = await cluster.GetAsync(async () => await PodView.FindAsync(cluster, "ending") is { Ready: true } pod ? pod : null, "the pod that will end");
        await cluster.HoldsAsync(async () => await cluster.StatusOfPageAsync(host, "staying.example") == "200", "the page");
        var before = Processes();
        Assert.Equal(2, before.Count);

        await host.KillAsync();
        Assert.Equal(before, Processes());
        foreach (var pod in pods) Assert.Equal(0, (await host.CurlAsync("-f", $"http://{pod.Ip}:8080/")).ExitCode);
        foreach (var process in host.Containers(ending.Uid)) Signals.Send(process, RunningProgram.Kill);
        await cluster.HoldsAsync(() => Task.FromResult(host.Containers(ending.Uid).Count == 0), "the end of a container while orchd is away");

        cluster.Start(host);
        var restarted = await cluster.GetAsync(async () => await PodView.FindAsync(cluster, "ending") is { Ready: true, Restarts: 1 } pod ? pod : null, "the restart of the ended container");
        Assert.Equal(ending.Uid, restarted.Uid);
        Assert.NotEmpty(host.Containers(ending.Uid));
        Assert.Contains("exit code 137", (await cluster.OrchAsync("describe", "pod", "ending")).Output, StringComparison.Ordinal);
        await cluster.HoldsAsync(async () => (await cluster.OrchAsync("logs", "ending")).Lines is ["again"], "its one line");
        Assert.Equal(["again"], (await cluster.OrchAsync("logs", "-p", "ending")).Lines);

        Assert.Equal(before, Processes());
        Assert.Equal(pods.Select(pod => (pod.Uid, 0)).Order(), (await PodView.ReadyAsync(cluster, "staying", 2)).Select(pod => (pod.Uid, pod.Restarts)).Order());
        await cluster.HoldsAsync(async () => await cluster.StatusOfPageAsync(host, "staying.example") == "200", "the page after the restart");

        List<(int Process, string Started)> Processes() => [.. pods.SelectMany(pod => host.FirstProcesses(pod.Uid)).Order()];
    }

    /// <summary>With ORCH_EARLIER, the orchd that comes back is of the other release each time.</summary>
    [Fact]
    public async Task Many_containers_lose_no_line_and_no_end_when_orchd_is_killed_and_are_known_again_within_seconds()
    {
        var count = Cases.Full ? 50 : 10;
        var earlier = Environment.GetEnvironmentVariable("ORCH_EARLIER");
        await using var cluster = await TestCluster.StartAsync(earlier ?? Programs.Orchd, hosts: 1, []);
        var host = cluster.Hosts[0];
        // Each counts until it is asked to stop, and ends with the last digit of its number. It rests on a pipe that stays empty: sleep would be 250 new processes a second.
        await cluster.ApplyAsync(string.Join("\n---\n", Enumerable.Range(0, count).Select(i => Given.Pod($"counter-{i}", $"trap 'exit {i % 10}' TERM; busybox mkfifo /rest || exit; while :; do n=$((n + 1)); echo line $n; read -t 0.2 <>/rest; done", labels: "{app: counter}", cpu: "1m"))));
        var pods = await PodView.ReadyAsync(cluster, "counter", count);
        var before = host.FirstProcesses();
        for (var left = Cases.Or(2, 20) - 1; left > 0; left--)
        {
            await host.KillAsync();
            await StartAgainAsync();
            await cluster.HoldsAsync(async () => (await cluster.TryOrchAsync("logs", "--tail", "1", "counter-0")).ExitCode == 0, "the agent's answer");
        }

        await host.KillAsync();
        Assert.Equal(before, host.FirstProcesses());
        // One in ten ends while nobody looks.
        var ending = pods.Where(pod => pod.Name.EndsWith('7')).ToList();
        foreach (var (process, _) in ending.SelectMany(pod => host.FirstProcesses(pod.Uid))) Signals.Send(process, RunningProgram.Terminate);
        await cluster.HoldsAsync(() => Task.FromResult(ending.TrueForAll(pod => host.Containers(pod.Uid).Count == 0)), "their end");

        await StartAgainAsync();
        await cluster.HoldsAsync(async () => (await cluster.ListAsync("pods", "-l", "app=counter")).Count(pod => (string?)pod["status"]?["phase"] == "Failed") == ending.Count, "their ends to be known");
        var after = (await cluster.ListAsync("pods", "-l", "app=counter")).ToDictionary(pod => (string)pod["metadata"]!["name"]!); // every object has one
        Assert.All(ending, pod => Assert.Equal(7, (int)after[pod.Name]["status"]!["containerStatuses"]![0]!["state"]!["terminated"]!["exitCode"]!)); // it has ended
        Assert.All(after.Values, pod => Assert.Equal(0, (int?)pod["status"]!["containerStatuses"]![0]!["restartCount"] ?? 0)); // it ran
        var staying = pods.Except(ending).ToList();
        Assert.Equal(staying.Select(pod => pod.Uid).Order(), after.Values.Where(pod => (string?)pod["status"]!["phase"] == "Running").Select(pod => (string)pod["metadata"]!["uid"]!).Order()); // every object has both

        // Every line is there once and in order.
        foreach (var pod in pods)
        {
            var lines = (await cluster.OrchAsync("logs", pod.Name)).Lines;
            Assert.Equal(Enumerable.Range(1, lines.Count).Select(n => $"line {n}"), lines);
            Assert.NotEmpty(lines);
        }

        Figures.Note("kills of orchd beside 50 containers", Cases.Or(2, 20));
        if (earlier is not null) Figures.Note("of them with a change of release", Cases.Or(2, 20));

        async Task StartAgainAsync()
        {
            if (earlier is not null) host.Orchd = host.Orchd == earlier ? Programs.Orchd : earlier;
            if (earlier is not null && host.Orchd == earlier) (await host.OrchdAsync("stop-edge")).Succeeded(); // it may not know the edge process
            cluster.Start(host);
        }
    }
}
