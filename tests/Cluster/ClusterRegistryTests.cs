using System.Text.Json.Nodes;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>The cluster's own registry with real clients and real pods.</summary>
[Collection(OnTheSharedCluster.Name)]
public sealed class ClusterRegistryTests(SharedCluster shared)
{
    TestCluster Cluster => shared.Cluster;

    [CondaFact("oras")]
    public async Task Skopeo_podman_crane_oras_and_orch_pass_an_image_on_through_different_servers()
    {
        var clients = new RegistryClients(Cluster);
        var (first, second) = (
            RegistryClients.AddressOf(Cluster.Hosts[0]),
            RegistryClients.AddressOf(Cluster.Hosts[1])
        );
        await clients.LogInAsync(Cluster.Hosts[0], "skopeo", "login");
        await clients.RunAsync(
            "skopeo",
            "copy",
            $"docker-archive:{await TestImage.Hello.ArchiveAsync()}",
            $"docker://{first}/relay/skopeo:1"
        );
        await clients.LogInAsync(Cluster.Hosts[1], "podman", "login");
        await clients.RunAsync("podman", "pull", $"{second}/relay/skopeo:1");
        await clients.RunAsync("podman", "push", $"{second}/relay/skopeo:1", $"{second}/relay/podman:1");
        await clients.RunAsync("crane", "copy", $"{first}/relay/podman:1", $"{second}/relay/crane:1");
        await clients.RunAsync("skopeo", "copy", $"docker://{first}/relay/crane:1", "dir:copy");

        await clients.LogInAsync(Cluster.Hosts[0], "oras", "login");
        await File.WriteAllTextAsync($"{clients.Home}/note.txt", "reviewed");
        await clients.RunAsync(
            "oras",
            "attach",
            "--artifact-type",
            "text/x.note",
            $"{first}/relay/crane:1",
            "note.txt"
        );
        await clients.RunAsync(
            "oras",
            "pull",
            "--include-subject",
            "-o",
            "pulled",
            $"{second}/relay/crane@{await ReferrerAsync()}"
        );
        Assert.Equal("reviewed", await File.ReadAllTextAsync($"{clients.Home}/pulled/note.txt"));

        var digest = await clients.RunAsync("crane", "digest", $"{first}/relay/crane:1");
        Assert.Equal(digest, await DigestAsync("relay/crane:1"));
        await Cluster.OrchAsync("image", "export", "relay/crane:1", $"{clients.Home}/exported.tar");
        Assert.Contains("relay/crane:1", await clients.RunAsync("podman", "load", "-i", "exported.tar"));
        File.Copy($"{clients.Home}/ca.crt", $"{Directory.CreateDirectory($"{clients.Home}/{second}").FullName}/ca.crt");
        await Shell.RunAsync([
            "env",
            $"REGISTRY_AUTH_FILE={clients.Home}/config.json",
            .. Cluster.OrchCommand([
                "image",
                "push",
                "relay/crane:1",
                $"{second}/relay/orch:1",
                "--certs-dir",
                clients.Home,
            ]),
        ]);
        Assert.Equal(digest, await DigestAsync("relay/orch:1"));

        async Task<string> ReferrerAsync() =>
            (
                await clients.RunAsync("oras", "discover", "--artifact-type", "text/x.note", $"{second}/relay/crane:1")
            ).Split(' ')[^1];
    }

    [CondaFact("crane")]
    public async Task A_tag_that_is_pushed_again_is_rolled_out_and_an_undo_runs_the_earlier_image()
    {
        var clients = new RegistryClients(Cluster);
        var importing = await Cluster.OrchAsync(
            "image",
            "import",
            await TestImage.Hello.ArchiveAsync(),
            "--name",
            "repushed:1",
            "--node",
            "s1"
        );
        var first = await DigestAsync("repushed:1");
        Assert.Equal($"docker.io/library/repushed:1 imported on s1 ({first})\n", importing.Output);
        const string Manifest = """
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: repushed}
            spec:
              selector: {matchLabels: {app: repushed}}
              template:
                metadata: {labels: {app: repushed}}
                spec:
                  nodeName: s2
                  terminationGracePeriodSeconds: 0
                  containers: [{name: main, image: "repushed:1", imagePullPolicy: Never, command: [sleep, "1000"]}]
            """;
        await Cluster.ApplyAsync(Manifest);
        await RunsAsync(first);

        await clients.LogInAsync(Cluster.Hosts[0], "crane", "auth", "login");
        await clients.RunAsync(
            "crane",
            "mutate",
            "--label",
            "version=2",
            $"{RegistryClients.AddressOf(Cluster.Hosts[0])}/repushed:1"
        );
        var second = await DigestAsync("repushed:1");
        await Cluster.OrchAsync("rollout", "restart", "deployment/repushed");
        await RunsAsync(second);

        await Cluster.OrchAsync("image", "prune");
        Assert.Contains(
            $"pinned to repushed:1@{first}",
            (await Cluster.OrchAsync("rollout", "undo", "deployment/repushed")).Error
        );
        await RunsAsync(first);
        await Cluster.ApplyAsync(Manifest);
        await RunsAsync(second);
        await Cluster.OrchAsync("delete", "deployment", "repushed");

        Task RunsAsync(string digest) =>
            Cluster.HoldsAsync(
                async () =>
                    await Cluster.ListAsync("pods", "-l", "app=repushed") is [var pod]
                    && $"{pod["status"]?["phase"]}" == "Running"
                    && $"{pod["status"]?["containerStatuses"]?[0]?["imageID"]}".EndsWith(
                        digest,
                        StringComparison.Ordinal
                    ),
                $"one pod, of {digest}"
            );
    }

    async Task<string> DigestAsync(string image) =>
        $"{JsonNode.Parse((await Cluster.OrchAsync("image", "inspect", image)).Output)?["digest"]}";
}
