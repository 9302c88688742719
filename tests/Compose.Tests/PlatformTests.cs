using Orchestrator.Model.Nodes;

namespace Orchestrator.Compose.Tests;

public sealed class PlatformTests
{
    [Theory]
    [InlineData("build: ., platform: linux/amd64", "amd64", "amd64", null, null)]
    [InlineData("build: ., platform: linux/arm64/v8", "amd64 arm64", "arm64", "arm64", null)]
    [InlineData("image: a, platform: linux/arm64", "amd64", "arm64", null, "the nodes run linux/amd64")]
    [InlineData("image: a, platform: linux/arm64", "", "arm64", null, "selects no nodes")]
    [InlineData("image: a, platform: windows/amd64", "amd64", "", null, "expected a Linux platform")]
    [InlineData("build: {context: ., platforms: [linux/amd64, linux/arm64]}", "amd64 arm64", "amd64 arm64", null, null)]
    [InlineData("build: .", "amd64 arm64", "", null, null)]
    [InlineData("build: ., deploy: {mode: global}", "amd64 arm64", "amd64 arm64", null, null)]
    [InlineData(
        "build: ., deploy: {placement: {constraints: [node.platform.arch == aarch64]}}",
        "amd64 arm64",
        "arm64",
        "arm64",
        null
    )]
    public void A_service_is_built_for_the_nodes_that_it_may_run_on(
        string keys,
        string nodes,
        string built,
        string? selected,
        string? warning
    )
    {
        using TestProject project = new($"services:\n  web: {{restart: always, {keys}}}\n-- Dockerfile --\nFROM a\n");
        var listed = nodes
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(name => new Node
            {
                Metadata = new()
                {
                    Name = name,
                    Labels = new Dictionary<string, string> { [Architectures.Label] = name },
                },
            });
        var result = project.Convert(cluster: new([.. listed], [], false));

        Assert.Empty(result.Errors);
        var service = result.Converted.Services[0];
        Assert.Equal(built, string.Join(' ', service.Architectures));
        var affinity = ProjectChanges.PodSpecOf(result.Converted.WorkloadOf(service)!.Resource)?.Affinity?.NodeAffinity;
        Assert.Equal(
            selected,
            affinity?.RequiredDuringSchedulingIgnoredDuringExecution?.NodeSelectorTerms[0].MatchExpressions[0].Values[0]
        );
        if (warning is null)
            Assert.Empty(result.Warnings);
        else
            Assert.Contains(warning, Assert.Single(result.Warnings));
    }
}
