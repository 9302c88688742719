using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>What <see cref="EarlierClient.DeployWithPreviewAsync"/> has deployed, in the hands of this tree's client.</summary>
sealed class EarlierApplication(TestCluster cluster)
{
    string Folder => $"{cluster.Lan.Directory}/shop";

    public async Task AdoptAsync()
    {
        var pods = await PodsAsync();
        File.Move($"{Folder}/.env", $"{Folder}/.env.preview");
        Assert.Contains("would lose the variable PASSWORD", (await OrchAsync("deploy")).Error);
        File.Copy($"{Folder}/.env.preview", $"{Folder}/.env");

        (await OrchAsync("deploy")).Succeeded();

        Assert.Equal(pods, await PodsAsync());
        File.Delete($"{Folder}/.env");
        (await OrchAsync("env", "set", "VERSION=2")).Succeeded();
        await GetsAsync("deployed 2");
        (await OrchAsync("deploy", "--rollback", "1")).Succeeded();
        await GetsAsync("deployed");
        (await OrchAsync("deploy", "--preview=pr-1", "--public")).Succeeded();
    }

    Task GetsAsync(string values) =>
        cluster.HoldsAsync(
            async () =>
                (await OrchAsync("app", "exec", "-T", "web", "sh", "-c", "echo $PASSWORD $VERSION")).Output
                == $"{values}\n",
            $"the variables {values}"
        );

    async Task<List<string>> PodsAsync() =>
        [.. (await cluster.ListAsync("pods", "-n", "shop")).Select(pod => $"{pod["metadata"]?["uid"]}")];

    Task<ShellResult> OrchAsync(params string[] arguments) =>
        Shell.TryAsync(["env", "-C", Folder, .. cluster.OrchCommand(arguments)]);
}
