namespace Orchestrator.Cli.Tests;

/// <summary>What shows something for ever ends when nobody reads it any more.</summary>
public sealed class PipeTests
{
    [Theory]
    [InlineData("logs -f web-5d4f-aaaaa -c endless", "log of web-5d4f-aaaaa")]
    [InlineData("get nodes -w -n endless", "NAME")]
    public async Task It_ends_quietly(string line, string read)
    {
        await using var cluster = await FakeCluster.StartAsync(Objects.Timeless);
        var environment = new Dictionary<string, string> { ["ORCH_SERVER"] = $"http://{cluster.Address}", ["ORCH_CONFIG"] = "/nowhere" };
        var outcome = await Orch.RunAsync("bash", ["-c", $"{Orch.CommandLine} {line} | head -n 1; echo ${{PIPESTATUS[0]}}"], "/", input: null, environment);
        Assert.StartsWith(read, outcome.Output, StringComparison.Ordinal);
        Assert.EndsWith("\n141\n", outcome.Output, StringComparison.Ordinal); // as by SIGPIPE
        Assert.Equal("", outcome.Errors);
    }

    [Fact]
    public async Task SIGTERM_ends_it_as_an_interrupt_does()
    {
        await using var cluster = await FakeCluster.StartAsync(Objects.Timeless);
        var environment = new Dictionary<string, string> { ["ORCH_SERVER"] = $"http://{cluster.Address}", ["ORCH_CONFIG"] = "/nowhere" };
        var script = $"exec 3< <(exec {Orch.CommandLine} logs -f web-5d4f-aaaaa -c endless); read -r <&3; kill $!; cat <&3 >/dev/null; wait $!; echo $?";
        var outcome = await Orch.RunAsync("bash", ["-c", script], "/", input: null, environment);
        Assert.Equal(("130\n", ""), (outcome.Output, outcome.Errors));
    }

    [Fact]
    public async Task Logs_of_several_pods_are_followed_at_the_same_time()
    {
        await using var cluster = await FakeCluster.StartAsync(Objects.Timeless);
        var environment = new Dictionary<string, string> { ["ORCH_SERVER"] = $"http://{cluster.Address}", ["ORCH_CONFIG"] = "/nowhere" };
        var outcome = await Orch.RunAsync("bash", ["-c", $"{Orch.CommandLine} logs -f -l app=web -c endless | head -n 2 | grep -o 'web-5d4f-.....' | sort"], "/", input: null, environment);
        Assert.Equal("web-5d4f-aaaaa\nweb-5d4f-bbbbb\n", outcome.Output);
    }
}
