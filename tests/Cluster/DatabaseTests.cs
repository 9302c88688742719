using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>Trouble in the control plane, or on the disk, harms no database.</summary>
public sealed class DatabaseTests
{
    /// <summary>Longer than a fence takes to fall.</summary>
    static readonly int OutageSeconds = Cases.Full ? 60 : 13;

    [Fact]
    public async Task PostgreSQL_keeps_running_without_orchd_and_without_quorum_and_loses_no_row_on_a_full_disk()
    {
        // Of two servers, either one alone has no quorum.
        await using var cluster = await TestCluster.StartAsync(Programs.Orchd, hosts: 2, [], diskMebibytes: 800);
        var database = await Postgres.StartAsync(cluster);
        var (host, other) = (database.Host, cluster.Hosts.Single(each => each != database.Host));
        var postmaster = Assert.Single(host.FirstProcesses(database.Pod.Uid));

        var load = database.LoadAsync(seconds: 4);
        await host.StopAsync();
        await ComesBackAsync(host);
        await load;

        foreach (var down in (LanHost[])[host, other])
        {
            await down.KillAsync();
            await database.LoadAsync(OutageSeconds);
            await ComesBackAsync(down);
        }

        Assert.Equal(postmaster, Assert.Single(host.FirstProcesses(database.Pod.Uid)));
        await database.AssertNoRowLostAsync();

        var loadOnFullDisk = database.TryLoadAsync(seconds: 8); // a transaction may fail for lack of space
        await cluster.ApplyAsync(Neighbour(host));
        await cluster.HoldsAsync(
            async () =>
                (await cluster.TryOrchAsync("get", "pod", "neighbour", "-o", "json")).Output is var pod
                && pod.Contains("\"Evicted\"", StringComparison.Ordinal)
                && pod.Contains("default/scratch", StringComparison.Ordinal),
            "the neighbour to be evicted, with its claim named"
        );
        await loadOnFullDisk;
        await cluster.OrchAsync("logs", "--tail", "1", "postgres-0");

        File.Delete(
            Directory.GetFiles($"{host.DataDirectory}/agent/claims", "fill", SearchOption.AllDirectories).Single()
        );
        await cluster.HoldsAsync(database.AcceptsConnectionsAsync, "the database to accept connections");
        await database.LoadAsync(seconds: 1);
        await database.AssertNoRowLostAsync(unacknowledged: 1);
        Assert.Equal(database.Pod.Uid, Assert.Single(await PodView.ReadyAsync(cluster, "postgres", 1)).Uid);

        async Task ComesBackAsync(LanHost down)
        {
            cluster.Start(down);
            await cluster.HoldsAsync(
                async () => (await cluster.TryOrchAsync("exec", "postgres-0", "--", "pg_isready")).ExitCode == 0,
                "a command in the database's pod"
            );
            var pod = Assert.Single(await PodView.ReadyAsync(cluster, "postgres", 1));
            Assert.Equal((database.Pod.Uid, 0), (pod.Uid, pod.Restarts));
        }
    }

    static string Neighbour(LanHost host) =>
        $$"""
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: scratch}
            spec:
              accessModes: [ReadWriteOnce]
              resources:
                requests: {storage: 10Mi}
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: neighbour}
            spec:
              terminationGracePeriodSeconds: 1
              nodeSelector: {kubernetes.io/hostname: {{host.Name}} }
              containers:
                - name: main
                  image: hello:1
                  command: [/bin/sh, -c, "cat /dev/zero >/data/fill; exec sleep 1000"]
                  volumeMounts: [{name: data, mountPath: /data}]
              volumes:
                - name: data
                  persistentVolumeClaim: {claimName: scratch}
            """;
}
