using Orchestrator.Cli.Commands.Applications.Images;
using Orchestrator.Cli.Native;
using Orchestrator.Contracts;
using Orchestrator.Dockerfiles.Paths;
using Orchestrator.Provisioning;

namespace Orchestrator.Cli.Tests;

public sealed class PlatformTests
{
    static readonly BuildOptions TwoPlatforms = new()
    {
        Context = ".",
        Tags = [],
        Platforms = ["linux/amd64/v1", "aarch64"],
    };

    [Fact]
    public void A_platform_that_Compose_leaves_out_is_reported()
    {
        BuildStart start = new();
        using StringWriter warnings = new();
        PlatformRequest.AddTo(start, TwoPlatforms with { SkipsAbsentPlatforms = true }, warnings);
        PlatformRequest.Confirm(start, new() { Architectures = { "amd64" } }, warnings);
        Assert.Equal(["amd64"], start.Architectures);
        Assert.Equal("warning: the platform linux/arm64 has no effect: no node has it\n", $"{warnings}");
    }

    [Fact]
    public void A_reboot_drains_no_pod_whose_image_runs_on_no_other_node()
    {
        var state = Model.State.ClusterState.Of(
            (
                (string[])
                    [
                        """{"apiVersion":"v1","kind":"Node","metadata":{"name":"x"},"status":{"nodeInfo":{"architecture":"amd64"}}}""",
                        """
                        {"apiVersion":"v1","kind":"Pod","spec":{"nodeName":"pi","containers":[{"name":"a","image":"web"}]},
                         "metadata":{"name":"a","ownerReferences":[{"apiVersion":"apps/v1","kind":"ReplicaSet","name":"a","uid":"a","controller":true}]}}
                        """,
                    ]
            ).Select(json => Model.ModelJson.DecodeResource(System.Text.Encoding.UTF8.GetBytes(json)))
        );
        ClusterFacts cluster = new([], state);
        Host host = new(
            new(new("hosts.yaml", 1, 1), "pi", []) { Options = new Dictionary<string, Setting>() },
            new()
            {
                HostName = "pi",
                BootId = "",
                Architecture = "arm64",
                Addresses = [],
            }
        );
        Assert.Single(new RebootPolicy().Leaving(cluster, host));
        Assert.Empty(new RebootPolicy().Leaving(cluster with { Images = [new("web", ["arm64"])] }, host));
    }

    [Fact]
    public void Names_that_mean_something_else_on_Windows_are_recognized()
    {
        Assert.All([@"a/..\..\b", "C:b", "a:stream", "a/nul", "Com1.txt/a", ".. /a", "a."], path =>
            Assert.False(WindowsFiles.CanName(path))
        );
        Assert.All(["", "./a/.env", "console.log", "für/a b"], path => Assert.True(WindowsFiles.CanName(path)));
    }

    [Theory]
    [InlineData("\r")]
    [InlineData("\r\n")]
    public void A_dockerignore_may_have_other_line_ends(string end)
    {
        var (filter, _) = PathFilter.ParseIgnoreFile("# secrets\n*.env\n!a.env\n".ReplaceLineEndings(end));
        Assert.Equal((true, false), (filter.Excludes("b.env"), filter.Excludes("a.env")));
    }
}
