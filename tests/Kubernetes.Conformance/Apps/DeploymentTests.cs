namespace Orchestrator.Kubernetes.Conformance.Apps;

[Trait("Duration", "long")]
public sealed class DeploymentTests : ConformanceTest
{
    const string NewImage = "spec.template.spec.containers.0.image: $0";

    /// <summary>Pods that never start.</summary>
    const string Stuck = "template.spec.containers.0: {image: 'conformance:none', imagePullPolicy: Never}";

    [NodeTest]
    [Row(["Deployment Recreate"], "Recreate")]
    [Row([], "RollingUpdate")]
    public async Task A_strategy_orders_old_and_new_pods(string strategy)
    {
        var deployment = await CreateWorkloadAsync(Kind.Deployment, 1, "strategy.type: $0", strategy);
        var old = Assert.Single(await ReadyPodsAsync(1));
        await UntilRevisionAsync(deployment, 1);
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

    [NodeTest]
    [Row(["Deployment RollingUpdate"], 1)]
    [Row(["Deployment RevisionHistoryLimit"], 0)]
    public async Task An_adopted_replica_set_is_replaced_and_kept_within_the_limit(int limit)
    {
        const long Revision = (1L << 61) + 1; // too large for a double
        await CreateAsync(
            Kind.ReplicaSet,
            "adopted",
            "metadata: {labels.app: web, annotations: {'deployment.kubernetes.io/revision': $0}}, spec: $1",
            limit == 0 ? null : $"{Revision}",
            WorkloadSpec(Kind.ReplicaSet, "web", 1).With("selector.matchLabels.old: x, template.metadata.labels.old: x")
        );
        await ReadyPodsAsync(1);
        using var watch = await WatchAsync(Kind.Pod);
        var deployment = await CreateWorkloadAsync(Kind.Deployment, 1, "revisionHistoryLimit: $0", limit);
        await UntilRevisionAsync(deployment, limit == 0 ? 1 : Revision + 1);
        var added = await watch.UntilAsync("ADDED");
        await ReadyPodsAsync(1, "metadata: {uid: $0, labels.old: null}", added.Uid());
        await deployment.UntilAsync("status: {replicas: 1, updatedReplicas: 1, availableReplicas: 1}");
        Assert.All(await UntilCountAsync(Kind.ReplicaSet, 1 + limit), each =>
            each.Shows("metadata.ownerReferences: [{uid: $0, controller: true}]", deployment.Created.Uid())
        );
    }

    [NodeTest("Deployment Rollover")]
    public async Task A_rollout_is_superseded_before_it_ends()
    {
        await CreateAsync(
            Kind.ReplicaSet,
            "adopted",
            "metadata.labels.app: web, spec: $0",
            WorkloadSpec(Kind.ReplicaSet, "web", 1).With("selector.matchLabels.old: x, template.metadata.labels.old: x")
        );
        await ReadyPodsAsync(1);
        var deployment = await CreateWorkloadAsync(
            Kind.Deployment,
            1,
            $"minReadySeconds: $0, strategy.rollingUpdate: $1, {Stuck}",
            Scaled(1, 10),
            Yaml("maxSurge: 1, maxUnavailable: 0")
        );
        await UntilRevisionAsync(deployment, 1);
        await SizesAsync(1, 1);
        await deployment.UntilAsync("status: {replicas: 2, updatedReplicas: 1}");
        await deployment.UpdateAsync(NewImage, OtherImage);
        await UntilRevisionAsync(deployment, 2);
        await ReadyPodsAsync(1, "spec.containers.0.image: $0", OtherImage);
        await deployment.UntilAsync("status: {replicas: 1, updatedReplicas: 1, availableReplicas: 1}");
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
