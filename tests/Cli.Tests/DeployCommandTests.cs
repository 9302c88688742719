namespace Orchestrator.Cli.Tests;

/// <summary>What <c>orch deploy</c> does before it needs a node.</summary>
[Collection(ApiCluster.Collection)]
public sealed class DeployCommandTests
{
    [Fact]
    public async Task A_dry_run_prints_manifests_that_apply_takes_and_changes_nothing()
    {
        await using var cluster = await ApiCluster.StartAsync();
        var file = $"{cluster.Scratch}/compose.yaml";
        await File.WriteAllTextAsync(file, "name: shop\nservices: {web: {image: web, ports: ['80:8000']}}");
        var revision = cluster.Revision;

        var printed = await cluster.TryAsync(
            $"deploy -f {file} --host shop.example.com --issuer none --dry-run -o yaml"
        );

        Assert.Equal((0, "", revision), (printed.Exit, printed.Errors, cluster.Revision));
        await File.WriteAllTextAsync($"{cluster.Scratch}/all.yaml", printed.Output);
        Assert.Contains("deployment/web created", await cluster.OrchAsync($"apply -f {cluster.Scratch}/all.yaml"));
        Assert.Contains(
            "kind: Issuer",
            await cluster.OrchAsync($"deploy -f {file} --host shop.example.com --dry-run -o yaml")
        );
    }

    [Theory]
    [InlineData("--host https://shop.example", "without a scheme")]
    [InlineData("--host 192.0.2.1", "takes a DNS name")]
    [InlineData("--host *.shop.example", "can't be a wildcard")]
    [InlineData("--host shop.test", "Let's Encrypt can't validate shop.test")]
    [InlineData("--host shop.test --issuer typo", "there is no ClusterIssuer typo")]
    [InlineData("--host shop.test --timeout 0", "takes 1s to 1h")]
    [InlineData("", "name the site's host with --host")]
    [InlineData("--ttl 1d", "needs --preview")]
    [InlineData("--rollback --port 80", "can't be combined with --port")]
    [InlineData("--host shop.test --allow data", "takes KIND:NAME")]
    [InlineData("--rollback 3", "does not keep release 3")]
    [InlineData("--rollback", "has no earlier release")]
    public async Task A_wrong_command_line_changes_nothing(string flags, string error)
    {
        await using var cluster = await ApiCluster.StartAsync();
        await File.WriteAllTextAsync($"{cluster.Scratch}/compose.yaml", "services: {web: {image: web, expose: [80]}}");
        var revision = cluster.Revision;

        Assert.Contains(error, await cluster.ErrorAsync($"deploy -f {cluster.Scratch}/compose.yaml {flags}"));
        Assert.Equal(revision, cluster.Revision);
    }
}
