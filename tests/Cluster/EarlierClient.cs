using System.Text.Json.Nodes;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>The <c>orch</c> of an earlier release, used against a cluster of this tree's servers.</summary>
sealed class EarlierClient(TestCluster cluster, string program)
{
    const string App = "earlier-client";
    const string Deployment = $"deployment/{App}";

    /// <summary>Takes a Deployment from apply to delete, and leaves no container of it behind.</summary>
    public async Task ManageAWorkloadAsync()
    {
        var manifest = Given.Site(App, replicas: 1, graceSeconds: 1);
        Assert.Contains($"{Deployment} created", (await RunAsync(["apply", "-f", "-"], manifest)).Lines);
        await RunAsync(["rollout", "status", Deployment, "--timeout", "120"]);
        Assert.Contains($"{Deployment} unchanged", (await RunAsync(["apply", "-f", "-"], manifest)).Lines);

        await RunAsync(["scale", Deployment, "--replicas", "2"]);
        await RunAsync(["rollout", "status", Deployment, "--timeout", "120"]);
        var pods = await PodView.ReadyAsync(cluster, App, 2);
        var listed = JsonNode.Parse((await RunAsync(["get", "pods", "-l", $"app={App}", "-o", "json"])).Output)!;
        Assert.Equal(
            pods.Select(pod => pod.Name).Order(),
            listed["items"]!.AsArray().Select(pod => (string)pod!["metadata"]!["name"]!).Order()
        );

        var name = pods[0].Name;
        Assert.Contains("serving on port 8080", (await RunAsync(["logs", name])).Lines);
        Assert.Equal(name, (await RunAsync(["exec", name, "--", "/bin/hostname"])).Output.Trim());
        Assert.Contains(App, (await RunAsync(["describe", Deployment])).Output, StringComparison.Ordinal);
        Assert.Contains(Deployment, (await RunAsync(["history"])).Output, StringComparison.Ordinal); // beside kinds that it lacks
        await cluster.HoldsAsync(
            async () =>
                (await TryAsync(["cluster", "status"])).Output.Contains("3 of 3 servers", StringComparison.Ordinal),
            "the earlier orch to see all servers"
        );

        await RunAsync(["delete", "-f", "-"], manifest);
        await cluster.HoldsAsync(
            async () =>
                (await RunAsync(["get", "pods", "-l", $"app={App}", "-o", "name"])).Lines.Count == 0
                && pods.All(pod => cluster.Hosts.All(host => host.Containers(pod.Uid).Count == 0)),
            $"the pods of {App} to be gone"
        );
    }

    /// <summary>Adds a user, who runs a StatefulSet with kubectl.</summary>
    /// <returns>That user's kubectl; null for release 0.1, which has no users.</returns>
    public async Task<string[]?> DeployAsAUserAsync()
    {
        if (!(await RunAsync(["--help"])).Output.Contains("kubeconfig", StringComparison.Ordinal))
            return null;
        var path = $"{cluster.Lan.Directory}/user-kubeconfig";
        await File.WriteAllTextAsync(
            path,
            (await RunAsync(["user", "add", "dev", "--role=edit", "-n", "default"])).Output
        );
        string[] kubectl = [CondaPrograms.PathOf("kubectl"), $"--kubeconfig={path}", $"--cache-dir={path}-cache"];
        var manifest = Given.StatefulSet("of-user", replicas: 2, version: "1");
        (await Shell.TryAsync(manifest, cluster.Lan.Outer.Enter([.. kubectl, "apply", "-f", "-"]))).Succeeded();
        await PodView.ReadyAsync(cluster, "of-user", 2);
        return kubectl;
    }

    /// <summary>Deploys an application and its preview, and runs its image in another namespace too.</summary>
    /// <returns>Their hosts; none for a release without <c>orch deploy</c>.</returns>
    public async Task<string[]> DeployWithPreviewAsync()
    {
        if (!(await TryAsync(["deploy", "--help"])).Output.Contains("--preview", StringComparison.Ordinal))
            return [];
        var folder = Directory.CreateDirectory($"{cluster.Lan.Directory}/shop").FullName;
        await File.WriteAllTextAsync($"{folder}/Dockerfile", "FROM hello:1\nEXPOSE 8080\n");
        await File.WriteAllTextAsync($"{folder}/.env", "PASSWORD=deployed\n");
        await RunAsync(["deploy", "--host=shop.example", "--issuer=none", "--monitor=0"], folder: folder);
        await RunAsync(["deploy", "--preview=pr-1"], folder: folder);
        await cluster.ApplyAsync(Given.Site("borrowed", replicas: 1, image: "orch.internal/shop/web", graceSeconds: 1));
        await PodView.ReadyAsync(cluster, "borrowed", 1);
        await cluster.HoldsAsync(
            async () =>
                (await cluster.ListAsync("pods", "-n", "shop")).Count
                    + (await cluster.ListAsync("pods", "-n", "shop--pr-1")).Count
                == 2,
            "only the pods of the releases"
        );
        return ["shop.example", "pr-1.shop.example", "borrowed.example"];
    }

    /// <summary>Its backup restores in an empty directory, with the released options.</summary>
    public async Task BackUpAndRestoreAsync()
    {
        var (backup, host) = ($"{cluster.Lan.Directory}/earlier-backup", cluster.Hosts[0]);
        await RunAsync(["cluster", "backup", backup]);
        string[] restore =
        [
            "server",
            "restore",
            backup,
            "--advertise",
            host.Address,
            "--data-dir",
            $"{backup}-restored",
        ];
        (await host.Namespace.TryAsync([Programs.Orchd, .. restore])).Succeeded();
    }

    async Task<ShellResult> RunAsync(IReadOnlyList<string> arguments, string? input = null, string folder = ".") =>
        (await TryAsync(arguments, input, folder)).Succeeded();

    Task<ShellResult> TryAsync(IReadOnlyList<string> arguments, string? input = null, string folder = ".")
    {
        var command = cluster.OrchCommand(arguments).Select(word => word == Programs.Orch ? program : word).ToList();
        Assert.Contains(program, command);
        return Shell.TryAsync(input, ["env", "-C", folder, .. command]);
    }
}
