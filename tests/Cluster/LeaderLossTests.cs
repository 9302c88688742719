using static Orchestrator.Cluster.FailoverChecks;

namespace Orchestrator.Cluster;

/// <summary>The leader is killed while its pods keep serving.</summary>
public sealed class LeaderLossTests(LeaderLossTests.SlowRestart reusable) : IClassFixture<LeaderLossTests.SlowRestart>
{
    /// <summary>The agent dies with the leader, and is back before its pods count as lost.</summary>
    public sealed class SlowRestart() : ReusableCluster("--restart-grace", "60");

    [Fact]
    public async Task A_command_reaches_every_living_node_at_once_while_agents_look_for_another_server()
    {
        var cluster = await reusable.ResetAsync();
        await cluster.ApplyAsync(Given.Site("asked", replicas: 3));
        var pods = await PodView.ReadyAsync(cluster, "asked", 3);
        var leader = await cluster.SomeLeaderAsync();

        await leader.KillAsync();
        var asked =
            from pod in pods
            where pod.Node != leader.Name
            from server in cluster.Hosts
            where server != leader
            select (pod, server);
        await Task.WhenAll(
            asked.Select(async each =>
                Assert.Equal(
                    $"{each.pod.Name}\n",
                    (await cluster.TryOrchAtAsync(each.server, "exec", each.pod.Name, "--", "hostname"))
                        .Succeeded()
                        .Output
                )
            )
        );
    }

    [Fact]
    public async Task At_no_revision_of_a_rollout_whose_leader_is_killed_are_there_more_pods_than_allowed_or_fewer_ready_than_needed()
    {
        const int Replicas = 6,
            Most = Replicas + 2,
            Least = Replicas - 1; // maxSurge and maxUnavailable are 25 %, the one rounded up, the other down
        var cluster = await reusable.ResetAsync();
        await cluster.ApplyAsync(Given.Site("bounded", Replicas));
        var before = await PodView.ReadyAsync(cluster, "bounded", Replicas);
        await cluster.OrchAsync("rollout", "status", "deployment/bounded", "--timeout", "60");
        var first = await RevisionAsync(cluster);

        await cluster.ApplyAsync(Given.Site("bounded", Replicas, version: "2"));
        await cluster.HoldsAsync(
            async () =>
                (await PodView.OfAppAsync(cluster, "bounded")).Any(pod =>
                    pod.Ready && before.All(old => old.Uid != pod.Uid)
                ),
            "the first new pod"
        );
        var leader = await cluster.SomeLeaderAsync();
        await leader.KillAsync();
        cluster.Start(leader);
        await cluster.HoldsAsync(
            async () =>
                (await cluster.TryOrchAsync("rollout", "status", "deployment/bounded", "--timeout", "60")).ExitCode
                == 0,
            "the end of the rollout"
        );
        var after = await PodView.ReadyAsync(cluster, "bounded", Replicas);
        Assert.Empty(before.Select(pod => pod.Uid).Intersect(after.Select(pod => pod.Uid)));

        await AssertAlwaysAsync(cluster, "bounded", first, Least, Most, silent: leader.Name);
    }
}
