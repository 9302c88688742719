namespace Orchestrator.Cli.Tests;

[Collection(ApiCluster.Collection)]
public sealed class AdmissionWarningTests
{
    [Fact]
    public async Task Run_prints_the_warnings_of_admission()
    {
        await using var cluster = await ApiCluster.StartAsync();
        await cluster.OrchAsync("label namespace/default pod-security.kubernetes.io/warn=restricted");
        Assert.Contains("warning: would violate PodSecurity", (await cluster.TryAsync("run web --image nginx")).Errors);
    }
}
