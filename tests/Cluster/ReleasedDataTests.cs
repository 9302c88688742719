using System.Text.Json.Nodes;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>
/// Today's programs boot the machine that eng/release-fixtures.sh recorded, and its users carry on. The checks that
/// need no daemon are in tests/Compatibility.
/// </summary>
public sealed class ReleasedDataTests
{
    static readonly string Root = RepoRoot.Below("tests", "Compatibility", "Releases");

    /// <summary>Release 0.1 had none of these features. Only a full run boots the machines before the newest.</summary>
    public static TheoryData<string> Releases =>
        [.. File.ReadLines($"{Root}/order.txt").Skip(1).TakeLast(Cases.Full ? int.MaxValue : 1)];

    [CondaTheory("helm")]
    [MemberData(nameof(Releases))]
    public async Task Volumes_backups_images_releases_projects_routes_and_metrics_are_all_there(string name)
    {
        var release = $"{Root}/{name}";
        await using var cluster = await TestCluster.BootAsync(async lan =>
        {
            foreach (var archive in (string[])["files.tar.gz", "node.tar.gz"])
                await Shell.RunAsync("tar", "-xf", $"{release}/{archive}", "--xattrs", "-C", lan.Directory);
            File.Delete($"{lan.Directory}/data/admin.json"); // it may have expired
            Directory.Move($"{lan.Directory}/data", lan.Hosts[0].DataDirectory);
        });
        var files = cluster.Lan.Directory;

        await AssertMarkersAsync(cluster, release);
        var recorded = JsonNode.Parse(await File.ReadAllTextAsync($"{files}/objects.json"))?["items"]?.AsArray() ?? [];
        var kept = recorded.Where(each => $"{each?["kind"]}" is "Pod" or "PersistentVolumeClaim").Select(Identity);
        // As at the recording. The test cluster has imported it, and Compose deploys a registry's image by its digest.
        await cluster.OrchAsync("image", "rm", "--force", "hello:1");
        await cluster.OrchAsync("compose", "up", "-n", "shop", "-f", $"{files}/compose/compose.yaml", "--wait");
        (await cluster.KubectlAsync("apply", "-n", "team", "-f", $"{release}/kubectl-manifests.yaml")).Succeeded();
        await HelmAsync(cluster, "upgrade", "greeter", $"{files}/chart", "--reuse-values", "--no-hooks", "--wait");
        await AssertRoutesAsync(cluster, release);
        await AssertMetricsAsync(cluster, release);
        Assert.Equal(kept.Order(), (await cluster.ListAsync("pods,pvc", "-A")).Select(Identity).Order());

        // Right after a recording, the programs are still the release's own.
        var released = recorded.Single(each => $"{each?["kind"]}" == "Node");
        var snapshot =
            VersionOf(released) == VersionOf(Assert.Single(await cluster.ListAsync("nodes")))
                ? null
                : Assert.Single(Directory.GetFiles($"{cluster.Hosts[0].DataDirectory}/snapshots", "upgrade-*"));

        await HelmAsync(cluster, "rollback", "greeter", "1", "--no-hooks");
        Assert.Contains(
            "Hello from Helm",
            (await cluster.OrchAsync("get", "cm/greeter", "-n", "team", "-o", "json")).Output
        );
        await cluster.OrchAsync("image", "export", "note:1", $"{files}/note.tar");
        await Shell.RunAsync("skopeo", "copy", $"oci-archive:{files}/note.tar", $"dir:{files}/note"); // verifies each blob

        await cluster.OrchAsync(
            "patch",
            "backuplocation/default",
            "--type=merge",
            "-p",
            $$$"""{"spec":{"directory":"{{{files}}}/backups"}}"""
        );
        foreach (var (deployment, claim) in new[] { ("storage", "plain"), ("sized", "sized") })
        {
            await cluster.OrchAsync("exec", $"deploy/{deployment}", "--", "/bin/sh", "-c", "echo lost >/data/marker");
            await cluster.OrchAsync("volume", "restore", claim, "--overwrite");
        }

        await AssertMarkersAsync(cluster, release);
        if (snapshot is not null)
            await GoBackAsync(cluster, snapshot);
    }

    static async Task GoBackAsync(TestCluster cluster, string snapshot)
    {
        var host = cluster.Hosts[0];
        Runbook manual = new(
            "backups.md",
            "Local snapshots",
            ("/var/lib/orchd/snapshots/periodic-20270104T030000Z-81234", snapshot)
        );
        await host.StopAsync();
        Directory.Move($"{host.DataDirectory}/store", $"{cluster.Lan.Directory}/old-store");
        (
            await host.OrchdAsync([.. manual.Steps("orchd")[0], "--name", host.Name, "--advertise", host.Address])
        ).Succeeded();
        host.Start("server", "--name", host.Name, "--advertise", host.Address);
        var location = await cluster.GetAsync(
            async () => (await cluster.ListAsync("backuplocations")).SingleOrDefault(),
            "the restored state"
        );
        Assert.DoesNotContain(cluster.Lan.Directory, $"{location}");
    }

    static string Identity(JsonNode? resource) => $"{resource?["metadata"]?["name"]} {resource?["metadata"]?["uid"]}";

    static string VersionOf(JsonNode? node) => node!["status"]!["nodeInfo"]!["agentVersion"]!.GetValue<string>();

    static async Task HelmAsync(TestCluster cluster, params string[] arguments) =>
        await cluster.Lan.Outer.RunAsync([
            "env",
            $"KUBECACHEDIR={cluster.Lan.Directory}/kubectl-cache",
            CondaPrograms.PathOf("helm"),
            $"--kubeconfig={await cluster.KubeconfigAsync()}",
            "--namespace=team",
            .. arguments,
        ]);

    /// <summary>A marker holds its own namespace, Deployment and directory.</summary>
    static async Task AssertMarkersAsync(TestCluster cluster, string release)
    {
        foreach (var marker in await File.ReadAllLinesAsync($"{release}/markers.txt"))
        {
            var at = marker.Split(' ');
            string[] read = ["exec", "-n", at[0], $"deploy/{at[1]}", "--", "/bin/cat", $"{at[2]}/marker"];
            await cluster.HoldsAsync(
                async () => (await cluster.TryOrchAsync(read)).Output.Trim() == marker,
                $"the marker of {marker}"
            );
        }
    }

    static async Task AssertRoutesAsync(TestCluster cluster, string release)
    {
        var routes = (await File.ReadAllLinesAsync($"{release}/routes.txt")).Select(line => line.Split(' ', 3));
        foreach (var route in routes.GroupBy(words => (Kind: words[0], Path: words[1]), words => words[^1]))
        {
            var body = await GetAsync(cluster, route.Key.Path, onHealthPort: route.Key.Kind == "health");
            if (route.Key.Kind != "resource")
                continue;
            var served =
                from resource in JsonNode.Parse(body)?["resources"]?.AsArray() ?? []
                from verb in resource["verbs"]?.AsArray() ?? []
                select $"{resource["name"]} {verb}";
            Assert.Empty(route.Except(served));
        }
    }

    static async Task AssertMetricsAsync(TestCluster cluster, string release)
    {
        var missing = (await File.ReadAllLinesAsync($"{release}/metrics.txt")).ToHashSet();
        await Eventually.HoldsAsync(
            async () =>
            {
                await cluster.PageAsync(cluster.Hosts[0], "acme.example");
                missing.ExceptWith(Types("cluster", await GetAsync(cluster, "/metrics/cluster", onHealthPort: false)));
                missing.ExceptWith(Types("daemon", await GetAsync(cluster, "/metrics", onHealthPort: true)));
                return missing.Count == 0;
            },
            "the released metrics",
            () => string.Join('\n', missing)
        );

        static string[] Types(string source, string text) => text.Replace("# TYPE", source).Split('\n');
    }

    static async Task<string> GetAsync(TestCluster cluster, string path, bool onHealthPort)
    {
        var request = onHealthPort
            ? cluster.Hosts[0].CurlAsync("--fail", "--max-time", "60", $"http://127.0.0.1:6443{path}")
            : cluster.KubectlAsync("get", "--raw", path);
        return (await request).Succeeded().Output;
    }
}
