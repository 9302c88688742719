using Orchestrator.Model.Pods;

namespace Orchestrator.Cli.Tests;

/// <summary>What <c>orch</c> shows of pods that are gone.</summary>
public sealed class RemovedPodTests
{
    [Theory]
    [InlineData("logs web-crashed", 0, "log of web-crashed")]
    [InlineData("logs deploy/web --removed", 0, "log of web-crashed")]
    [InlineData("describe pod web-crashed", 1, "Terminated: Error, exit code 3")]
    public async Task A_crashed_pod_is_shown_after_its_removal(string command, int exit, string shown)
    {
        var outcome = await RunAsync(command);

        Assert.Equal(exit, outcome.Exit);
        Assert.Contains(shown, outcome.Output, StringComparison.Ordinal);
        Assert.Matches(@"pod/web-crashed was removed \S+ ago: Error, exit code 3", outcome.Output + outcome.Errors);
    }

    [Fact]
    public async Task The_description_of_a_workload_lists_its_removed_pods() =>
        Assert.Matches(
            @"Removed Pods:\n.*\n  web-stopped +Completed +0 .*\n  web-crashed +Error +3 ",
            (await RunAsync("describe deploy/web")).Output
        );

    static async Task<Orch.Outcome> RunAsync(string command)
    {
        await using var cluster = await FakeCluster.StartAsync(Objects.Timeless);
        cluster.Removed = [Ended("web-stopped", 0), Ended("web-crashed", 3)];
        Dictionary<string, string> environment = new()
        {
            ["ORCH_SERVER"] = $"http://{cluster.Address}",
            ["ORCH_CONFIG"] = "/nonexistent/config.json",
        };
        return await Orch.RunAsync(command.Split(' '), Path.GetTempPath(), "", environment);
    }

    static Pod Ended(string name, int exitCode)
    {
        var pod = Objects.All.OfType<Pod>().First(each => each.Spec.NodeName is not null);
        ContainerStatus ended = new()
        {
            Name = "web",
            State = new ContainerState { Terminated = new TerminatedState { ExitCode = exitCode } },
        };
        return pod with
        {
            Metadata = pod.Metadata with { Name = name, Uid = $"uid-{name}" },
            Status = new PodStatus { ContainerStatuses = [ended] },
        };
    }
}
