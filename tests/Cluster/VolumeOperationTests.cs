using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>A volume's life with real agents. <see cref="DatabaseMoveTests"/> has the faults and a real database.</summary>
[Collection(OnTheSharedCluster.Name)]
public sealed class VolumeOperationTests(SharedCluster shared)
{
    const string Claim = "data-ledger-0";

    TestCluster Cluster => shared.Cluster;

    [Fact]
    public async Task A_sized_volume_is_limited_grows_moves_and_is_restored()
    {
        var backups = Directory.CreateDirectory($"{Cluster.Lan.Directory}/backups").FullName;
        await Cluster.ApplyAsync(Manifest(backups));
        var first = Assert.Single(await PodView.ReadyAsync(Cluster, "ledger", 1, "sized"));

        // The request of 10Mi is rounded up to 256Mi.
        var overfull = await TryShellAsync("echo kept >/data/row; busybox fallocate -l 300M /data/big");
        Assert.Contains("No space left", overfull.Error, StringComparison.Ordinal);
        await OrchAsync("patch", "pvc", Claim, "-p", """{"spec":{"resources":{"requests":{"storage":"400Mi"}}}}""");
        await Cluster.HoldsAsync(
            async () => (await OrchAsync("get", "pvc")).Output.Contains(" 400Mi ", StringComparison.Ordinal),
            "the new capacity"
        );
        (await TryShellAsync("busybox fallocate -l 300M /data/big && busybox rm /data/big")).Succeeded();
        Assert.Equal(first, Assert.Single(await PodView.OfAppAsync(Cluster, "ledger", "sized")));

        var backup = await OrchAsync(
            "volume",
            "backup",
            Claim,
            "--location",
            "sized",
            "--pre-hook",
            "echo hook >/data/hook",
            "--post-hook",
            "busybox rm /data/hook"
        );
        Assert.Contains("the pods were paused for", backup.Output, StringComparison.Ordinal);
        Assert.Contains(" (this) ", (await OrchAsync("volume", "backups", "--location", "sized")).Output);

        var target = Cluster.Hosts.First(host => host.Name != first.Node);
        await OrchAsync("volume", "move", Claim, "--to", target.Name);
        Assert.Equal(target.Name, Assert.Single(await PodView.ReadyAsync(Cluster, "ledger", 1, "sized")).Node);
        Assert.Equal(["row", "stopped"], (await TryShellAsync("ls /data")).Lines);
        await Cluster.HoldsAsync(
            async () =>
                (await OrchAsync("top", "volumes"))
                    .Lines[1]
                    .Split("  ", StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                    is [Claim, var node, _, "400 MiB", "400 MiB", ..]
                && node == target.Name,
            "its usage on the new node"
        );

        var unasked = await Cluster.TryOrchAsync("volume", "restore", Claim, "--location", "sized", "-n", "sized");
        Assert.Contains("--overwrite", unasked.Error, StringComparison.Ordinal);
        await OrchAsync("volume", "restore", Claim, "--location", "sized", "--overwrite");
        await PodView.ReadyAsync(Cluster, "ledger", 1, "sized");
        Assert.Equal(["hook", "kept"], (await TryShellAsync("cat /data/*")).Lines);

        await Cluster.OrchAsync("delete", "namespace/sized", "backuplocation/sized");
    }

    Task<ShellResult> OrchAsync(params IReadOnlyList<string> arguments) =>
        Cluster.OrchAsync([.. arguments, "-n", "sized"]);

    Task<ShellResult> TryShellAsync(string script) =>
        Cluster.TryOrchAsync("exec", "-n", "sized", "ledger-0", "--", "sh", "-c", script);

    static string Manifest(string backups) =>
        $$"""
            {apiVersion: v1, kind: Namespace, metadata: {name: sized} }
            ---
            apiVersion: v1
            kind: Secret
            metadata: {name: restic, namespace: sized}
            stringData: {RESTIC_PASSWORD: for-this-test}
            ---
            apiVersion: storage.orchestrator/v1
            kind: BackupLocation
            metadata: {name: sized}
            spec:
              directory: {{backups}}
              secretRef: {namespace: sized, name: restic}
              namespaces: [sized]
            ---
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: {name: ledger, namespace: sized}
            spec:
              serviceName: ledger
              selector: {matchLabels: {app: ledger} }
              template:
                metadata: {labels: {app: ledger} }
                spec:
                  containers:
                    - name: main
                      image: hello:1
                      command: [/bin/sh, -c, "trap 'echo >/data/stopped; exit' TERM; sleep 100000 & wait"]
                      volumeMounts: [{name: data, mountPath: /data}]
              volumeClaimTemplates:
                - metadata: {name: data}
                  spec:
                    storageClassName: orch-sized
                    accessModes: [ReadWriteOnce]
                    resources: {requests: {storage: 10Mi} }
            """;
}
