using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>
/// Sequences of the data model test (ControlPlane.Tests) on real hosts, in a seeded order.
/// </summary>
public sealed class DataSequenceTests
{
    [Fact]
    public async Task Pods_see_all_their_rows_after_moves_deletions_rollbacks_a_restore_and_a_rewind()
    {
        await using var cluster = await TestCluster.StartApartAsync(agents: 2, []);
        Shop shop = new(cluster);
        await shop.ApplyAsync("log");
        await shop.CheckAndWriteAsync();
        Func<Task>[] sequences =
        [
            shop.MoveDeleteRollBackAsync,
            shop.DeleteApplyRollBackAsync,
            shop.BackUpMoveRestoreAsync,
        ];
        Random random = new(Cases.Seed);
        for (var round = 0; round < Cases.Or(1, 3); round++)
        {
            random.Shuffle(sequences);
            foreach (var sequence in sequences)
                await sequence();
        }

        await shop.RevertServerAsync();
    }

    sealed class Shop(TestCluster cluster)
    {
        const long RevisionBump = 1_000_000_000;

        /// <summary>The model: the rows of each StatefulSet.</summary>
        readonly Dictionary<string, string> _rows = [];
        int _count,
            _restores;

        public async Task MoveDeleteRollBackAsync()
        {
            var then = await RevisionAsync();
            await MoveAsync();
            await OrchAsync("delete", "namespace/shop");
            await OrchAsync("rollback", "--to", then);
            await CheckAndWriteAsync();
        }

        public async Task DeleteApplyRollBackAsync()
        {
            var then = await RevisionAsync();
            await OrchAsync("delete", "namespace/shop");
            await ApplyAsync("log");
            await SeesAsync("log", "");
            await OrchAsync("rollback", "--to", then);
            await CheckAndWriteAsync();
        }

        public async Task BackUpMoveRestoreAsync()
        {
            var (server, later) = (cluster.Hosts[0], $"later{_count}");
            var backup = Path.Combine(cluster.Lan.Directory, $"backup{_count}");
            await cluster.OrchAsync("cluster", "backup", backup);
            await ApplyAsync(later);
            await MoveAsync();

            foreach (var host in cluster.Hosts)
                await host.KillAsync();
            Directory.Delete(server.DataDirectory, recursive: true);
            (await server.OrchdAsync(["server", "restore", backup, .. NameOf(server)])).Succeeded();
            _restores++;
            server.Start(["server", .. NameOf(server)]);
            await new Joined(cluster.Lan).FollowAsync(server);
            await ApplyAsync(later);
            foreach (var agent in cluster.Hosts.Skip(1))
                agent.Start([
                    "agent",
                    .. NameOf(agent),
                    "--join",
                    server.Address,
                    "--token",
                    await cluster.TokenAsync("agent"),
                ]);
            await cluster.HoldsAsync(AllHaveRejoinedAsync, "both agents");
            await cluster.HoldsAsync(
                async () => await PodView.OfAppAsync(cluster, later, "shop") is [{ Ready: true }],
                $"the pod of {later}"
            );
            await CheckAndWriteAsync();
        }

        public async Task RevertServerAsync()
        {
            var server = cluster.Hosts[0];
            var (store, copy) = ($"{server.DataDirectory}/store", $"{server.DataDirectory}/store.copy");
            await RestartAsync(() => Shell.RunAsync("cp", "-a", store, copy));
            await ApplyAsync("reverted");
            await CheckAndWriteAsync();

            await RestartAsync(() => Shell.RunAsync("sh", "-c", "rm -r \"$0\" && mv \"$1\" \"$0\"", store, copy));
            await cluster.HoldsAsync(
                async () =>
                    (await cluster.TryOrchAsync("status")).Output.Contains(
                        "the state was rewound",
                        StringComparison.Ordinal
                    ),
                "the rewind in the status"
            );
            await ApplyAsync("reverted");
            await CheckAndWriteAsync();

            async Task RestartAsync(Func<Task> whileStopped)
            {
                await server.KillAsync();
                await whileStopped();
                server.Start(["server", .. NameOf(server)]);
                await cluster.HoldsAsync(
                    async () => (await cluster.TryOrchAsync("get", "nodes")).ExitCode == 0,
                    "the server"
                );
            }
        }

        public async Task CheckAndWriteAsync()
        {
            foreach (var (set, rows) in _rows.ToList())
            {
                await SeesAsync(set, rows);
                _rows[set] += $"{++_count},";
                await cluster.HoldsAsync(
                    async () => (await ShellAsync(set, $"echo {_rows[set]} >/data/rows")).ExitCode == 0,
                    $"a write of {set}"
                );
            }
        }

        public Task ApplyAsync(string set)
        {
            _rows.TryAdd(set, "");
            return cluster.ApplyAsync(
                $$"""
                {apiVersion: v1, kind: Namespace, metadata: {name: shop} }
                ---
                {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: delete}, provisioner: orchestrator/local}
                ---
                apiVersion: apps/v1
                kind: StatefulSet
                metadata: {name: {{set}}, namespace: shop}
                spec:
                  serviceName: {{set}}
                  selector: {matchLabels: {app: {{set}} } }
                  template:
                    metadata: {labels: {app: {{set}} } }
                    spec:
                      terminationGracePeriodSeconds: 1
                      containers: [{name: main, image: "hello:1", command: [sleep, "100000"], volumeMounts: [{name: data, mountPath: /data}]}]
                  volumeClaimTemplates:
                    - metadata: {name: data}
                      spec: {storageClassName: delete, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi} } }
                """
            );
        }

        async Task MoveAsync()
        {
            await OrchAsync("volume", "move", "data-log-0");
            await CheckAndWriteAsync();
        }

        // The restored state has its nodes as ready, too.
        async Task<bool> AllHaveRejoinedAsync() =>
            (await cluster.ListAsync("nodes")).Count(node =>
                (long?)node["status"]?["sessionEpoch"] > _restores * RevisionBump
            ) == 2
            && await cluster.ReadyNodesAsync() == 2;

        Task SeesAsync(string set, string rows)
        {
            ShellResult? seen = null;
            return Eventually.HoldsAsync(
                async () =>
                    (seen = await ShellAsync(set, ": >>/data/rows; cat /data/rows")).ExitCode == 0
                    && seen.Output.Trim() == rows,
                $"{set} to see [{rows}]",
                () => $"it sees [{seen?.Output.Trim()}] {seen?.Error}\n{cluster.Lan.LogTails()}"
            );
        }

        async Task<string> RevisionAsync()
        {
            await OrchAsync("create", "configmap", $"mark{++_count}");
            return (
                await OrchAsync("get", $"configmap/mark{_count}", "-o", "jsonpath={.metadata.resourceVersion}")
            ).Output.Trim();
        }

        Task<ShellResult> ShellAsync(string set, string script) =>
            cluster.TryOrchAsync("exec", "-n", "shop", $"{set}-0", "--", "sh", "-c", script);

        Task<ShellResult> OrchAsync(params string[] arguments) => cluster.OrchAsync([.. arguments, "-n", "shop"]);

        static string[] NameOf(LanHost host) => ["--name", host.Name, "--advertise", host.Address];
    }
}
