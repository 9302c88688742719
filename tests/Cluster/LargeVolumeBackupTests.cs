using System.Diagnostics;
using System.Globalization;
using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>A sized volume that takes 70 % of its node's disk, so that no copy of it fits.</summary>
public sealed class LargeVolumeBackupTests
{
    /// <summary>Of 4 KiB each. <c>./bench.sh volumes</c> sets it.</summary>
    static readonly int Files = int.Parse(
        Environment.GetEnvironmentVariable("ORCH_BACKUP_FILES") ?? "1000",
        CultureInfo.InvariantCulture
    );

    static readonly int DiskMebibytes = Math.Max(1024, Files / 50);
    static readonly int TableMebibytes = Math.Max(400, DiskMebibytes / 4);

    [Fact]
    public async Task A_volume_of_most_of_its_disk_is_backed_up_and_verified_and_status_warns_when_it_is_too_full()
    {
        await using var cluster = await TestCluster.BootAsync(lan => lan.Hosts[0].MountExt4Async(DiskMebibytes));
        await BackUpAsync(cluster);
        if (Environment.GetEnvironmentVariable("ORCH_FIGURES") is not null)
            await OverwriteDuringBackupAsync(cluster);

        await InPodAsync(
            cluster,
            "busybox fallocate -l $(($(busybox stat -fc '%a * %S' .) - 140000000)) filler; busybox sync -f ."
        );
        await cluster.HoldsAsync(
            async () =>
                (await cluster.TryOrchAsync("status", "-o", "json")).Output.Contains(
                    "raise its storage request, or annotate",
                    StringComparison.Ordinal
                ),
            "the warning"
        );
    }

    static async Task BackUpAsync(TestCluster cluster)
    {
        var share = Directory.CreateDirectory($"{cluster.Lan.Directory}/share").FullName;
        await cluster.HoldsAsync(async () => await cluster.ReadyNodesAsync() == 1, "the node");
        await cluster.ApplyAsync(Manifest);
        await PodView.ReadyAsync(cluster, "files", 1);
        await InPodAsync(
            cluster,
            $"""
            busybox dd if=/dev/{(Files > 1000 ? "urandom" : "zero")} of=table bs=1M count={TableMebibytes}
            for i in $(busybox seq {Files / 1000}); do
              busybox mkdir $i; for j in $(busybox seq 1000); do printf %4096s $i/$j >$i/$j; done
            done
            busybox sync -f .
            """
        );

        var watch = Stopwatch.StartNew();
        await using var first = RunningProgram.Start(
            cluster.OrchCommand([
                "cluster",
                "backups",
                "schedule",
                share,
                "--key-file",
                $"{share}.key",
                "--max-pause",
                "60",
            ])
        );
        Assert.True(await first.EndedAsync(TimeSpan.FromMinutes(20)) == 0, first.Output);

        var status = Assert.Single(await cluster.ListAsync("volumebackups"))["status"]!;
        Assert.Equal("reflink", (string?)status["method"]);
        Assert.Matches(@"last verified \w+ ago", (await cluster.TryOrchAsync("status")).Output);
        Figures.Note("data in a large sized volume, MB", (long)status["totalBytes"]! / 1_000_000);
        Figures.Note("its backup and verification, s", watch.Elapsed.TotalSeconds);
        Figures.Note("pause of a large sized volume, s", (long)status["pauseMilliseconds"]! / 1000.0);
    }

    // The table is larger than the volume's free space. The agent has to react in time, so only the bench runs this.
    static async Task OverwriteDuringBackupAsync(TestCluster cluster)
    {
        await using var backup = RunningProgram.Start(cluster.OrchCommand(["cluster", "backups", "now"]));
        await InPodAsync(
            cluster,
            $"""
            busybox rm paused; until [ -e paused ]; do busybox sleep 0.1; done
            busybox dd if=/dev/zero of=table bs=1M count={TableMebibytes} conv=notrunc,fsync
            """
        );
        Figures.Note("overwritten during a backup without ENOSPC, MiB", TableMebibytes);
        await backup.EndedAsync(TimeSpan.FromMinutes(20));
    }

    static Task<ShellResult> InPodAsync(TestCluster cluster, string script) =>
        cluster.OrchAsync("exec", "files", "--", "sh", "-ec", $"cd /data; {script}");

    static string Manifest =>
        $$"""
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: files}
            spec:
              storageClassName: orch-sized
              accessModes: [ReadWriteOnce]
              resources: {requests: {storage: {{DiskMebibytes * 7 / 10}}Mi} }
            ---
            apiVersion: storage.orchestrator/v1
            kind: VolumeBackupSchedule
            metadata: {name: hooks}
            spec: {schedule: "0 3 * * *", suspend: true, claimName: files, hooks: {post: [sh, -c, ": >/data/paused"]} }
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: files, labels: {app: files} }
            spec:
              containers:
                - name: main
                  image: hello:1
                  command: [/bin/sh, -c, "while :; do echo row; echo row 1<>/data/table; busybox sleep 0.1; done >>/data/log"]
                  volumeMounts: [{name: data, mountPath: /data}]
              volumes: [{name: data, persistentVolumeClaim: {claimName: files} }]
            """;
}
