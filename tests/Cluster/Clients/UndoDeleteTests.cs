using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster.Clients;

[Collection(OnTheSharedCluster.Name)]
public sealed class UndoDeleteTests(SharedCluster shared)
{
    const string Template = """
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: notes}
        spec: {storageClassName: undo, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: notes, labels: {revision: "{{ .Release.Revision }}"}}
        spec:
          selector: {matchLabels: {app: notes}}
          template:
            metadata: {labels: {app: notes}}
            spec:
              terminationGracePeriodSeconds: 1
              containers: [{name: main, image: "hello:1", command: [sleep, "100000"], volumeMounts: [{name: data, mountPath: /data}]}]
              volumes: [{name: data, persistentVolumeClaim: {claimName: notes}}]
        """;

    TestCluster Cluster => shared.Cluster;

    [CondaFact("helm")]
    public async Task A_deleted_namespace_comes_back_with_its_sized_volume_and_Helm_still_manages_it()
    {
        await using var ns = await TestNamespace.CreateAsync(Cluster, "undo");
        await ns.ApplyAsync(
            "apiVersion: storage.k8s.io/v1\nkind: StorageClass\nmetadata: {name: undo}\nprovisioner: orchestrator/sized"
        );
        Directory.CreateDirectory(ns.PathOf("chart/templates"));
        await ns.WriteAsync("chart/Chart.yaml", "apiVersion: v2\nname: notes\nversion: 1.0.0");
        await ns.WriteAsync("chart/templates/all.yaml", Template);
        await HelmAsync($"install notes {ns.PathOf("chart")}");
        await ns.KubectlAsync("exec deploy/notes -- sh -c", "echo kept >/data/note");
        var volume = await ns.GetAsync("pvc/notes", "{.spec.volumeName}");
        var then = (
            await OrchAsync("get secret/sh.helm.release.v1.notes.v1 -o jsonpath={.metadata.resourceVersion}")
        ).Output.Trim();

        var warning = $"data loss: claim undo/notes: volume {volume}";
        Assert.Contains(warning, (await ns.TryKubectlAsync("delete namespace undo --dry-run=server")).Error);
        Assert.Contains(warning, (await OrchAsync("delete namespace/undo --dry-run")).Error);
        var declined = await OnTerminalAsync("n", "delete", "namespace/undo");
        Assert.Matches($"(?s){warning}.*Continue.*cancelled", declined.Output);
        Assert.Equal("Active", await ns.GetAsync("namespace/undo", "{.status.phase}"));
        (await OnTerminalAsync("y", "delete", "namespace/undo")).Succeeded();
        await ListsAsync("purged in");

        Assert.Contains("from the trash", (await OrchAsync($"rollback --to {then}")).Error);
        await HelmAsync($"upgrade notes {ns.PathOf("chart")}");
        Assert.Equal("2", await ns.GetAsync("deploy/notes", "{.metadata.labels.revision}"));

        await OrchAsync($"rollback deploy/notes --to {then}");
        Assert.Equal("1", await ns.GetAsync("deploy/notes", "{.metadata.labels.revision}"));
        await HelmAsync($"upgrade notes {ns.PathOf("chart")}");
        Assert.Equal("3", await ns.GetAsync("deploy/notes", "{.metadata.labels.revision}"));
        Assert.Equal("kept", await ns.KubectlAsync("exec deploy/notes -- cat /data/note"));

        await HelmAsync("uninstall notes");
        await ListsAsync("purged in");
        await OrchAsync($"volume adopt {volume} --claim copy");
        await ListsAsync("Bound");
        await OrchAsync("delete pvc/copy storageclass/undo");
        await ListsAsync("purged in");
        await Cluster.HoldsAsync(
            async () =>
                (await Cluster.TryOrchAsync("volume", "purge", "--trash", "--yes", "-n", "undo"))
                    is { ExitCode: 0, Output: "" }
                && Cluster.Hosts.All(host =>
                    Directory.GetDirectories($"{host.DataDirectory}/agent/claims", $"*{volume}*") is []
                ),
            "an empty trash"
        );
        Assert.Contains("can't get its data back", (await OrchAsync($"rollback --to {then} --dry-run")).Error);

        Task HelmAsync(string line) => Shell.RunAsync(ns.Command("helm", $"{line} --wait {TestNamespace.TimeoutFlag}"));
    }

    [CondaFact("kubectl")]
    public async Task A_Deployment_that_was_deleted_during_a_failing_rollout_serves_its_earlier_revision_again()
    {
        await using var ns = await TestNamespace.CreateAsync(Cluster, "stuck");
        await ns.KubectlAsync("create deployment web --image=hello:1 --replicas=2");
        await ns.RolledOutAsync("web");
        await ns.KubectlAsync(
            "patch deployment web -p",
            """{"spec":{"template":{"spec":{"nodeSelector":{"no":"node"}}}}}"""
        );
        await ns.WaitAsync("deployment/web", "jsonpath={.status.replicas}=3");
        var then = (
            await Cluster.OrchAsync(
                "get",
                "deployment/web",
                "-n",
                ns.Name,
                "-o",
                "jsonpath={.metadata.resourceVersion}"
            )
        ).Output.Trim();
        await ns.KubectlAsync("delete deployment web --cascade=foreground");

        var rollback = await Cluster.OrchAsync("rollback", "deployment/web", "-n", ns.Name, "--to", then);

        Assert.Contains("is restored at that stage (revisions 1, 2)", rollback.Error);
        await ns.WaitAsync("deployment/web", "jsonpath={.status.availableReplicas}=2");
        await ns.KubectlAsync("rollout undo deployment/web");
        await ns.RolledOutAsync("web");
    }

    Task ListsAsync(string text) =>
        Cluster.HoldsAsync(
            async () => (await OrchAsync("volume list")).Output.Contains(text, StringComparison.Ordinal),
            $"a volume that is {text}"
        );

    Task<ShellResult> OrchAsync(string line) => Cluster.OrchAsync([.. line.Split(' '), "-n", "undo"]);

    Task<ShellResult> OnTerminalAsync(string typed, params string[] arguments) =>
        Shell.TryAsync(
            $"{typed}\n",
            [
                "script",
                "-qec",
                string.Join(' ', Cluster.OrchCommand(arguments).Select(word => $"'{word}'")),
                "/dev/null",
            ]
        );
}
