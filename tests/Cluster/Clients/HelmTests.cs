using System.Text.Json.Nodes;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Clients;

[Collection(OnTheSharedCluster.Name)]
public sealed class HelmTests(SharedCluster shared)
{
    [CondaFact("helm")]
    public Task Helm_4_takes_a_release_from_install_to_uninstall() => RunReleaseAsync("helm", "--rollback-on-failure");

    [CondaFact(CondaPrograms.Helm3)]
    public Task Helm_3_takes_a_release_from_install_to_uninstall() => RunReleaseAsync(CondaPrograms.Helm3, "--atomic");

    async Task RunReleaseAsync(string helm, string rollbackOnFailure)
    {
        await using var ns = await TestNamespace.CreateAsync(shared.Cluster, helm);
        var release = $"greeter {RepoRoot.Below("manifests", "chart")} --set=replicas=1";
        await using var jobs = ns.Start(TestNamespace.Kubectl, "get jobs -w");

        var install = (await HelmAsync($"install {release} --wait")).Succeeded();
        Assert.Contains("STATUS: deployed", install.Output);
        Assert.Empty(install.Error);
        Assert.Equal("1", await ns.GetAsync("deployment/greeter", "{.status.readyReplicas}"));
        await jobs.PrintsAsync("(?s)greeter-pre +Complete +1/1.*greeter-post +Complete +1/1");
        var first = await AssertServesAsync("Hello from Helm");

        (await HelmAsync($"upgrade {release} --wait --set=greeting=second")).Succeeded();
        Assert.NotEqual(first, await AssertServesAsync("second"));

        var failed = await HelmAsync(
            $"upgrade {release} {rollbackOnFailure} --set=greeting=third",
            "--set=hooks.post=exit 1"
        );
        Assert.Equal(1, failed.ExitCode);
        Assert.Contains("has been rolled back", failed.Error);
        await AssertServesAsync("second");

        (await HelmAsync("rollback greeter 1 --wait")).Succeeded();
        await AssertServesAsync("Hello from Helm");
        var history = JsonNode.Parse((await Shell.RunAsync(ns.Command(helm, "history greeter -o json"))).Output);
        Assert.Equal(
            ["superseded", "superseded", "failed", "superseded", "deployed"],
            Assert.IsType<JsonArray>(history).Select(revision => (string?)revision?["status"])
        );
        Assert.Matches("Phase: +Succeeded", (await HelmAsync("test greeter")).Succeeded().Output);

        (await HelmAsync("uninstall greeter --wait")).Succeeded();
        await ns.WaitAsync("pods --all", "delete"); // Helm waits only for what it created itself
        Assert.Equal(
            "configmap/kube-root-ca.crt",
            await ns.KubectlAsync("get all,configmaps,secrets,endpoints,endpointslices -o name")
        );

        Task<ShellResult> HelmAsync(string line, params string[] more) =>
            Shell.TryAsync(ns.Command(helm, $"{line} {TestNamespace.TimeoutFlag}", more));

        async Task<string> AssertServesAsync(string greeting)
        {
            await ns.RolledOutAsync("greeter"); // Helm 3 does not wait for old pods to go
            var pod = Assert.Single(await ns.PodsAsync("greeter"));
            Assert.Equal(
                greeting,
                await ns.KubectlAsync($"get --raw /api/v1/namespaces/{ns.Name}/pods/{pod}:8080/proxy/")
            );
            return pod;
        }
    }
}
