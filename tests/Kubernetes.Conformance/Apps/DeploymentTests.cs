namespace Orchestrator.Kubernetes.Conformance.Apps;

[Trait("Duration", "long")]
public sealed class DeploymentTests : ConformanceTest
{
    const string NewImage = "spec.template.spec.containers.0.image: $0";

    /// <summary>Pods that run and never become ready.</summary>
    const string Stuck = "template.spec.containers.0.readinessProbe: {tcpSocket.port: 1, periodSeconds: 60}";

    [NodeTest]
    [Row(["Deployment Recreate"], "Recreate")]
    [Row(["Deployment RollingUpdate"], "RollingUpdate")]
    public async Task A_strategy_orders_old_and_new_pods(string strategy)
    {
        var deployment = await CreateWorkloadAsync(Kind.Deployment, 1, "strategy.type: $0", strategy);
        var old = Assert.Single(await ReadyPodsAsync(1));
        using var watch = await WatchAsync(Kind.Pod);
        await deployment.UpdateAsync(NewImage, OtherImage);
        await ReadyPodsAsync(1, "spec.containers.0.image: $0", OtherImage);
        await deployment.UntilAsync(
            "status: {observedGeneration: 2, replicas: 1, updatedReplicas: 1, availableReplicas: 1}"
        );
        Assert.Equal(2, (await ListAsync(Kind.ReplicaSet)).Count);

        // Recreate ends the old pod before a new one exists; RollingUpdate keeps it until the new one is ready.
        while (await watch.NextAsync() is var (type, pod))
        {
            var isOld = pod.Uid() == old.Uid();
            var oldWent =
                isOld
                && (
                    strategy == "Recreate"
                        ? type == "DELETED" || !pod.Has("status.phase: Running")
                        : pod.At("metadata.deletionTimestamp") is not null
                );
            if (!oldWent && (isOld || (strategy != "Recreate" && !pod.Has(Ready))))
                continue;
            Assert.Equal(strategy == "Recreate", oldWent);
            break;
        }
    }

    [NodeTest("Deployment RevisionHistoryLimit")]
    public async Task Old_replica_sets_beyond_the_limit_are_deleted()
    {
        var deployment = await CreateWorkloadAsync(Kind.Deployment, 1, "revisionHistoryLimit: 0");
        await ReadyPodsAsync(1);
        await deployment.UpdateAsync(NewImage, OtherImage);
        await ReadyPodsAsync(1, "spec.containers.0.image: $0", OtherImage);
        (await UntilCountAsync(Kind.ReplicaSet, 1))[0].Shows(NewImage, OtherImage);
    }

    [NodeTest("Deployment Rollover")]
    public async Task A_rollout_is_superseded_before_it_ends()
    {
        var deployment = await CreateWorkloadAsync(
            Kind.Deployment,
            1,
            "strategy.rollingUpdate: {maxSurge: 1, maxUnavailable: 0}"
        );
        await ReadyPodsAsync(1);
        await deployment.UpdateAsync($"spec.{Stuck}");
        await SizesAsync(1, 1);
        await deployment.UpdateAsync($"{NewImage}, spec.template.spec.containers.0.readinessProbe: null", OtherImage);
        await ReadyPodsAsync(1, "spec.containers.0.image: $0", OtherImage);
        await SizesAsync(0, 0, 1);
    }

    [NodeTest("Deployment Proportional Scaling")]
    public async Task Scaling_during_a_rollout_is_proportional()
    {
        var deployment = await CreateWorkloadAsync(
            Kind.Deployment,
            10,
            "strategy.rollingUpdate: {maxSurge: 3, maxUnavailable: 2}"
        );
        await deployment.UntilAsync("status.availableReplicas: 10");
        await deployment.UpdateAsync($"spec.{Stuck}");
        await SizesAsync(8, 5);
        await deployment.UpdateAsync("spec.replicas: 30");
        await SizesAsync(20, 13);
    }

    /// <summary>The replicas of each revision, oldest first.</summary>
    Task SizesAsync(params int[] sizes) =>
        RetryAsync(async () =>
            Assert.Equal(
                sizes,
                (await ListAsync(Kind.ReplicaSet))
                    .OrderBy(each => $"{each["metadata"]?["annotations"]?["deployment.kubernetes.io/revision"]}")
                    .Select(each => (int)each.Node("spec.replicas"))
            )
        );
}
