using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>Users at the streams of a container's own process.</summary>
[Collection(OnTheSharedCluster.Name)]
public sealed class AttachTests(SharedCluster shared)
{
    TestCluster Cluster => shared.Cluster;

    [Fact]
    public async Task Who_attaches_types_sees_both_outputs_and_exits_as_the_container_does()
    {
        await RunningAsync("asks", "cat; echo err >&2; sleep 0.2; exit 4", "stdin: true, stdinOnce: true");
        var result = await Shell.TryAsync("in\n", Cluster.OrchCommand(["attach", "-i", "asks"], Cluster.Hosts[0]));
        Assert.Equal((4, "in\n", "err\ncommand terminated with exit code 4\n"), (result.ExitCode, result.Output, result.Error));
        Assert.Equal("in\nerr\n", (await Cluster.OrchAsync("logs", "asks")).Output);
    }

    [Fact]
    public async Task A_container_with_a_terminal_goes_on_when_its_user_has_left()
    {
        await RunningAsync("talks", "tty; while read line; do echo got $line; done", "stdin: true, tty: true");
        for (var visit = 1; visit <= 2; visit++)
        {
            await using var program = RunningProgram.Start(Cluster.OrchCommand(["attach", "talks"]));
            await Cluster.HoldsAsync(async () =>
            {
                await Shell.TryAsync($"visit {visit}\n", ["timeout", "1", .. Cluster.OrchCommand(["attach", "-i", "talks"])]);
                return program.Output.Contains($"got visit {visit}\r\n", StringComparison.Ordinal);
            }, "another user sees what it answers");
            program.Signal(RunningProgram.Kill);
            await program.EndedAsync(TimeSpan.FromSeconds(10));
        }

        Assert.Equal(0, (await PodView.FindAsync(Cluster, "talks"))?.Restarts);
        Assert.StartsWith("/dev/pts/", (await Cluster.OrchAsync("logs", "talks")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_has_no_input_says_so()
    {
        await RunningAsync("deaf", "exec sleep 1000", "stdin: false");
        Assert.Equal("error: container main of pod deaf has no standard input: its manifest does not set stdin: true\n", (await Cluster.TryOrchAsync("attach", "-i", "deaf")).Error);
    }

    async Task RunningAsync(string name, string script, string streams)
    {
        await Cluster.ApplyAsync($$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: {{name}}}
            spec:
              restartPolicy: Never
              terminationGracePeriodSeconds: 1
              containers:
                - {name: main, image: "hello:1", command: [sh, -c, "{{script}}"], {{streams}}}
            """);
        await Cluster.HoldsAsync(async () => await PodView.FindAsync(Cluster, name) is { Ready: true }, $"{name} runs");
    }
}
