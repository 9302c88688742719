using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>
/// One server and two agents with default options are cut off in turn. ORCH_CASES is the number of cuts, and ORCH_SEED
/// repeats a run.
/// </summary>
public sealed class NetworkBlipTests
{
    /// <summary>Clients write on for this long after a cut: a second postmaster would start when the node returns.</summary>
    const int AftermathSeconds = 6;

    const string Sleeper =
        "{terminationGracePeriodSeconds: 1, restartPolicy: Never, containers: [{name: main, image: 'hello:1', command: [sleep, '9999']}]}";

    const string Workloads = $$"""
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: recreated}
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi} } }
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: recreated}
        spec:
          strategy: {type: Recreate}
          selector: {matchLabels: {app: recreated} }
          template:
            metadata: {labels: {app: recreated} }
            spec:
              securityContext: {runAsUser: 999, runAsGroup: 999, fsGroup: 999}
              containers:
                - name: postgres
                  image: postgres:15
                  env: [{name: PGDATA, value: /data/pgdata}, {name: POSTGRES_PASSWORD, value: change-me}]
                  volumeMounts: [{name: data, mountPath: /data}]
              volumes: [{name: data, persistentVolumeClaim: {claimName: recreated} }]
        ---
        apiVersion: batch/v1
        kind: Job
        metadata: {name: job}
        spec: {backoffLimit: 0, template: {spec: {{Sleeper}} } }
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: bare}
        spec: {{Sleeper}}
        """;

    /// <summary>With orch apply, this one would be fenced.</summary>
    const string WithoutClaim = """
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: upstream}
        spec:
          selector: {matchLabels: {app: upstream}}
          template:
            metadata: {labels: {app: upstream}}
            spec: {terminationGracePeriodSeconds: 1, containers: [{name: main, image: 'hello:1'}]}
        """;

    // The volume is filled from the image's /tmp, and so is writable for the user.
    const string Project = """
        name: composed
        services:
          db:
            image: postgres:15
            user: "999:999"
            restart: always
            labels: {app: composed}
            environment: {PGDATA: /tmp/pgdata, POSTGRES_PASSWORD: change-me}
            volumes: ["data:/tmp"]
        volumes:
          data:
        """;

    [CondaFact("kubectl")]
    public async Task Cuts_of_2_to_20_seconds_restart_no_process_and_lose_no_acknowledged_row()
    {
        await using var cluster = await TestCluster.StartApartAsync(agents: 2, options: []);
        var (server, home) = (cluster.Hosts[0], cluster.Hosts[1]);
        var databases = await DeployAsync(cluster);
        var pods = await cluster.GetAsync(
            async () => await ReadyPodsAsync(cluster) is { Count: 8 } all ? all : null,
            "all pods"
        );
        var processes = Processes();
        Assert.Equal(pods.Count, processes.Count);

        var random = new Random(Cases.Seed);
        for (var cut = 0; cut < Cases.Or(3, 20); cut++)
        {
            // The first two outlast a lease and a fence, whatever the seed.
            var (victim, seconds) = cut switch
            {
                0 => (home, random.Next(5, 10)),
                1 => (server, random.Next(35, 39)),
                _ => (cluster.Hosts[random.Next(cluster.Hosts.Count)], random.Next(2, 21)),
            };
            var what = $"seed {Cases.Seed}, cut {cut} of {victim.Name} for {seconds} s";
            var writing = Task.WhenAll(
                from database in databases
                from reconnects in (bool[])[false, true]
                select database.LoadAsync(seconds + AftermathSeconds, reconnects)
            );
            await cluster.Lan.ConnectAsync(victim, connected: false);
            await Task.Delay(TimeSpan.FromSeconds(seconds));
            await cluster.Lan.ConnectAsync(victim, connected: true);
            await writing;

            await cluster.HoldsAsync(
                async () =>
                    await cluster.ReadyNodesAsync() == 2
                    && pods.SequenceEqual(await ReadyPodsAsync(cluster))
                    && processes.SetEquals(Processes()),
                $"the same pods and processes after {what}"
            );
            foreach (var database in databases)
                await database.AssertNoRowLostAsync();
        }

        Assert.Contains($"{home.Name}: True -> Unknown", server.LogText(), StringComparison.Ordinal);
        Assert.Contains("(EvictionPaused)", server.LogText(), StringComparison.Ordinal);

        HashSet<(int, string)> Processes() => [.. cluster.Hosts.SelectMany(host => host.FirstProcesses())];
    }

    /// <summary>Everything runs on the first agent, but for one replica of a web server.</summary>
    static async Task<Postgres[]> DeployAsync(TestCluster cluster)
    {
        await cluster.OrchAsync("cordon", cluster.Hosts[2].Name);
        var stateful = await Postgres.StartAsync(cluster);
        await cluster.ApplyAsync(Workloads);
        (await cluster.KubectlAsync("create", "--validate=false", "-f", Write("set.yaml", WithoutClaim))).Succeeded();
        await cluster.OrchAsync("compose", "-f", Write("compose.yaml", Project), "up", "--wait");
        Postgres[] databases =
        [
            stateful,
            await Postgres.InitializeAsync(cluster, "recreated"),
            await Postgres.InitializeAsync(cluster, "composed", "composed"),
        ];
        await cluster.OrchAsync("uncordon", cluster.Hosts[2].Name);
        await cluster.ApplyAsync(Given.Site("web", replicas: 2, graceSeconds: 1));
        return databases;

        string Write(string name, string text)
        {
            var path = Path.Combine(cluster.Lan.Directory, name);
            File.WriteAllText(path, text);
            return path;
        }
    }

    /// <summary>Empty unless all are ready.</summary>
    static async Task<List<PodView>> ReadyPodsAsync(TestCluster cluster)
    {
        List<PodView> pods =
        [
            .. await PodView.AllAsync(cluster),
            .. await PodView.OfAppAsync(cluster, "composed", "composed"),
        ];
        return pods.TrueForAll(pod => pod is { Ready: true, GoesAway: false }) ? pods : [];
    }
}
