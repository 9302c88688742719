using Orchestrator.Testing;
using Orchestrator.Testing.Clusters;

namespace Orchestrator.Cluster;

/// <summary>
/// Hosts, servers and cables fail one after the other, and containers with them, as a seed says. Each time the cluster comes back to exactly what it should run; and a witness outside of it sees that no
/// numbered pod of a StatefulSet ever runs twice. ORCH_CASES says how many failures, of all kinds; ORCH_SEED repeats a run.
/// </summary>
[Collection(OnTheReusableCluster.Name)]
public sealed class ChaosTests(DefaultCluster reusable)
{
    const int Replicas = 9, Numbered = 3;

    /// <summary>Containers that are killed with each failure of a host.</summary>
    const int Along = 9;

    /// <summary>The ways in which a host fails.</summary>
    const int Kinds = 5;

    static readonly TimeSpan Settling = TimeSpan.FromMinutes(2);

    /// <summary>A look is four runs of orch: without a rest between them they take the processors from the cluster that they wait for.</summary>
    static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(400);

    [Fact]
    public async Task Whatever_fails_the_cluster_comes_back_to_what_it_should_run_and_nothing_ever_runs_twice_that_must_not()
    {
        var seed = Cases.Seed;
        var random = new Random(seed);
        var cluster = await reusable.ResetAsync();
        await cluster.OrchAsync("image", "import", await TestImage.Backend.ArchiveAsync());
        var witness = Directory.CreateDirectory(Path.Combine(cluster.Lan.Directory, "witness")).FullName;
        await cluster.ApplyAsync(Given.Site("many", Replicas));
        await cluster.ApplyAsync(Witnessed(witness));
        List<string> told = [];
        await SettledAsync("the beginning");
        // Each once before any is repeated.
        int[] kinds = [.. Enumerable.Range(0, Kinds).OrderBy(_ => random.Next())];
        for (var failures = 0; failures < Cases.Or(kinds.Length * (Along + 1), 200);)
        {
            int[] containers = [.. cluster.Hosts.SelectMany(each => each.FirstProcesses()).Select(first => first.Process)];
            random.Shuffle(containers);
            var killed = containers.Take(Along).ToList();
            foreach (var container in killed) Signals.Send(container, RunningProgram.Kill);
            failures += killed.Count + 1;
            var what = $"seed {seed}, failure {failures}: {await FailAsync(told.Count < kinds.Length ? kinds[told.Count] : random.Next(Kinds), cluster.Hosts[random.Next(cluster.Hosts.Count)])}";
            told.Add(what);
            await SettledAsync(what);
            Figures.Note("kills of containers, daemons and hosts", killed.Count + 1);

            // New pods for those that were started again, whose back-off would soon be minutes.
            await cluster.HoldsAsync(
                async () => (await PodView.AllAsync(cluster)).Where(pod => pod.Restarts > 0).Select(pod => pod.Name).ToList() is not [_, ..] worn || (await cluster.TryOrchAsync(["delete", "pods", .. worn])).ExitCode == 0, "the deletions");
            await SettledAsync($"{what}, and new pods");
        }

        // It has seen every start, and would have seen a double.
        Assert.All(Enumerable.Range(0, Numbered), pod => Assert.NotEmpty(File.ReadAllLines(Path.Combine(witness, $"single-{pod}.runs"))));

        async Task<string> FailAsync(int kind, LanHost host)
        {
            switch (kind)
            {
                case 0:
                    await host.KillAsync();
                    cluster.Start(host);
                    return $"orchd of {host.Name} killed";
                case 1:
                    var leader = await cluster.SomeLeaderAsync();
                    await leader.KillAsync();
                    await cluster.HoldsAsync(async () => await cluster.LeaderAsync() is { } other && other != leader, "another leader");
                    cluster.Start(leader);
                    return $"{leader.Name}, which led, killed until another one did";
                case 2:
                    await host.CutPowerAsync();
                    await cluster.MissedAsync(host);
                    await cluster.Lan.ConnectAsync(host, connected: true);
                    cluster.Start(host);
                    return $"{host.Name} without power until it was missed";
                case 3:
                    await cluster.Lan.ConnectAsync(host, connected: false);
                    await cluster.MissedAsync(host);
                    await cluster.Lan.ConnectAsync(host, connected: true);
                    return $"{host.Name} cut off until it was missed";
                default:
                    for (var turn = 0; turn < 5; turn++)
                    {
                        await cluster.Lan.ConnectAsync(host, connected: false);
                        await cluster.Lan.ConnectAsync(host, connected: true);
                    }

                    return $"{host.Name} cut off five times for a moment";
            }
        }

        async Task SettledAsync(string after)
        {
            var began = DateTime.UtcNow;
            while (await TroubleAsync() is { } trouble)
            {
                if (DateTime.UtcNow - began > Settling) Assert.Fail($"after {after}: {trouble}\nbefore: {string.Join("\n", told)}\n{cluster.Lan.LogTails()}");
                await Task.Delay(LookAgain);
            }

            var doubles = Path.Combine(witness, "doubles");
            if (File.Exists(doubles)) Assert.Fail($"after {after}: {File.ReadAllText(doubles)}{string.Concat(cluster.Hosts.Select(host => $"--- the log of {host.Name}\n{host.LogText()}"))}");
        }

        // Exactly what there should be, seen by orch and by the cgroups of the hosts.
        async Task<string?> TroubleAsync()
        {
            // A node whose orchd has just been started again is still ready by its old lease.
            foreach (var host in cluster.Hosts)
                if (await cluster.ReadyNodesAsync(host) is var ready && ready != cluster.Hosts.Count) return $"{host.Name} tells of {ready} ready nodes";
            var pods = await PodView.AllAsync(cluster);
            if (pods.Count != Replicas + Numbered || !pods.All(pod => pod.Ready && !pod.GoesAway)) return $"pods: {string.Join(", ", pods)}";
            foreach (var pod in pods)
            {
                var hosts = cluster.Hosts.Where(host => host.Containers(pod.Uid).Count > 0).ToList();
                if (hosts.Count != 1 || hosts[0].Name != pod.Node) return $"{pod.Name} of {pod.Node} runs on {string.Join(", ", hosts.Select(host => host.Name))}";
            }

            var processes = cluster.Hosts.Sum(host => host.Containers().Count);
            var theirs = pods.Sum(pod => cluster.Hosts.Sum(host => host.Containers(pod.Uid).Count));
            return processes == theirs ? null : $"{processes - theirs} processes of no pod";
        }
    }

    static string Witnessed(string directory) => $"""
        apiVersion: apps/v1
        kind: StatefulSet
        metadata:
          name: single
        spec:
          replicas: {Numbered}
          serviceName: single
          podManagementPolicy: Parallel
          selector:
            matchLabels:
              app: single
          template:
            metadata:
              labels:
                app: single
            spec:
              terminationGracePeriodSeconds: 1
              containers:
                - name: witness
                  image: {TestImage.Backend.Name}
                  command: [/bin/backend, witness, /witness]
                  resources:
                    requests:
                      cpu: 10m
                      memory: 8Mi
                  volumeMounts:
                    - name: witness
                      mountPath: /witness
              volumes:
                - name: witness
                  hostPath:
                    path: {directory}
        """;
}
