namespace Orchestrator.Kubernetes.Conformance.Apps;

/// <summary>What Deployments, ReplicaSets, ReplicationControllers, StatefulSets and DaemonSets have in common.</summary>
public sealed class WorkloadTests : ConformanceTest
{
    [NodeTest]
    [Row(
        [
            "Deployment, completes the scaling of a Deployment subresource",
            "Deployment, completes the lifecycle of a Deployment",
            "Deployment, status sub-resource",
        ],
        "apps/v1 Deployment"
    )]
    [Row(
        [
            "ReplicaSet, is created, Replaced and Patched",
            "ReplicaSet, completes the scaling of a ReplicaSet subresource",
            "ReplicaSet, list and delete a collection of ReplicaSets",
            "ReplicaSet, status sub-resource",
        ],
        "apps/v1 ReplicaSet"
    )]
    [Row(
        ["Replication Controller, get and update ReplicationController scale", "Replication Controller, lifecycle"],
        "v1 ReplicationController"
    )]
    [Row(
        [
            "StatefulSet resource Replica scaling",
            "StatefulSet, list, patch and delete a collection of StatefulSets",
            "StatefulSet, status sub-resource",
        ],
        "apps/v1 StatefulSet"
    )]
    [Row(
        ["DaemonSet, list and delete a collection of DaemonSets", "DaemonSet, status sub-resource"],
        "apps/v1 DaemonSet"
    )]
    public async Task A_running_workload_is_scaled_patched_and_deleted(string kindName)
    {
        var kind = Kind.Of(kindName);
        using var watch = await WatchAsync(kind, Mine);
        var workload = await CreateWorkloadAsync(kind, 1);
        await watch.ExpectAsync("ADDED");
        if (kind == Kind.Deployment)
            await UntilRevisionAsync(workload, 1);
        await ReadyPodsAsync(kind == Kind.DaemonSet ? (await NodesAsync()).Count : 1);
        if (kind != Kind.DaemonSet)
        {
            var scale = workload.Sub("scale");
            await scale.UntilAsync("kind: Scale, spec.replicas: 1, status.replicas: 1");
            await scale.PutAsync((await scale.GetAsync()).With("metadata.resourceVersion: null, spec.replicas: 2"));
            await workload.UntilAsync("spec.replicas: 2, status.readyReplicas: 2");
            (
                await Api.SendAsync(
                    "PATCH",
                    scale.Path,
                    Yaml("metadata: {}, spec.replicas: 1, status.replicas: 0").ToJsonString(),
                    ApiClient.StrategicPatch
                )
            ).Accepted();
            await workload.UntilAsync("spec.replicas: 1, status: {replicas: 1, readyReplicas: 1}");
            await workload.PutAsync(Manifest(kind, "web").With("spec: $0", WorkloadSpec(kind, "web", 2)));
            await workload.UntilAsync("status.readyReplicas: 2");
            var wrong = (
                await workload.Status.MergeAsync("status: {readyReplicas: 0, availableReplicas: 0}")
            ).Version();
            await watch.UntilAsync("MODIFIED", "metadata.resourceVersion: $0, status.readyReplicas: 0", wrong);
            await workload.UntilAsync("status.readyReplicas: 2");
        }

        await workload.MergeAsync(
            "metadata.labels.patched: 'yes', spec.template.spec.containers: [{name: main, image: $0}]",
            OtherImage
        );
        Assert
            .Single(await ListEverywhereAsync(kind, $"{Mine},patched=yes"))
            .Shows("spec.template.spec.containers.0.image: $0", OtherImage);
        if (kind == Kind.Deployment)
        {
            await UntilRevisionAsync(workload, 2);
            await workload.UntilAsync(
                "status: {replicas: 2, updatedReplicas: 2, readyReplicas: 2, unavailableReplicas: 0}"
            );
        }

        if (kind == Kind.ReplicaSet)
        {
            await workload.MergeAsync(
                "spec: {replicas: 3, template.spec.containers: [$0]}",
                Container("added", "exec netcheck serve")
            );
            await workload.UntilAsync(
                "spec.template.spec.containers.0.name: added, status: {readyReplicas: 3, availableReplicas: 3}"
            );
        }

        await workload.Status.ExpectAsync("kind: $0", kind.Name);
        await workload.Status.UpdateAsync(
            "status.conditions: [{type: Updated, status: 'True', reason: Test, message: text}]"
        );
        await watch.UntilAsync("MODIFIED", "status.conditions: [{type: Updated, reason: Test, message: text}]");
        if (kind != Kind.StatefulSet) // whose controller drops other conditions in Kubernetes
            await workload.StaysAsync(1, "status.conditions: [{type: Updated}]");
        // A patch that a Go client makes from an empty object also has an empty spec.
        (
            await workload.Status.TryPatchAsync(
                "spec: {selector: null, template.spec.containers: null}, status.conditions: [{type: Patched, status: 'True'}]"
            )
        ).Accepted();
        await watch.UntilAsync("MODIFIED", "status.conditions: [{type: Patched}]");
        await DeleteCollectionAsync(kind, $"{Mine}&gracePeriodSeconds=1");
        Assert.Empty(await ListAsync(kind, Mine));
        await watch.UntilAsync("DELETED");
    }

    [NodeTest]
    [Row(["Replica Set, run basic image"], "apps/v1 ReplicaSet")]
    [Row(["Replication Controller, run basic image"], "v1 ReplicationController")]
    public async Task Each_replica_serves(string kind)
    {
        await CreateWorkloadAsync(Kind.Of(kind), 1, "template.spec.containers.0.ports: [{containerPort: 8080}]");
        var pod = Assert.Single(await ReadyPodsAsync(1));
        var (client, address) = (await StartPodAsync("client"), pod.Text("status.podIP"));
        await UntilOutputAsync(
            client,
            $"timeout 5 wget -qO- {address}:8080; netcheck udp {address} 8081",
            $"{pod.Name()} 8080 GET /",
            $"{pod.Name()} 8081"
        );
        Assert.StartsWith(pod.Name(), (await Api.SendAsync("GET", $"{Ref(Kind.Pod, pod)}/proxy/")).Text);
    }

    [ApiTest]
    [Row(["Replica Set, adopt matching pods and release non matching pods"], "apps/v1 ReplicaSet")]
    [Row(
        ["Replication Controller, adopt matching pods", "Replication Controller, release pods"],
        "v1 ReplicationController"
    )]
    public async Task Matching_pods_are_adopted_and_others_released(string kind)
    {
        var pod = await CreatePodAsync("web");
        var owner = await CreateWorkloadAsync(Kind.Of(kind), 1);
        await pod.UntilAsync("metadata.ownerReferences: [{uid: $0, controller: true}]", owner.Created.Uid());
        await pod.PatchAsync("metadata.labels.app: other");
        await pod.UntilAsync("metadata: {ownerReferences: [], deletionTimestamp: null}");
        var replacement = Ref(Kind.Pod, (await UntilCountAsync(Kind.Pod, 1, "labelSelector=app=web"))[0]);
        await replacement.PatchAsync("metadata.labels.app: other");
        await replacement.UntilAsync("metadata: {ownerReferences: [], deletionTimestamp: null}");
    }

    [ApiTest("Replication Controller, check for issues like exceeding allocated quota")]
    public async Task An_exceeded_quota_is_a_condition()
    {
        await (await CreateAsync(Kind.ResourceQuota, "quota", "spec.hard.pods: '2'")).UntilAsync(
            "status.hard.pods: '2'"
        );
        var controller = await CreateWorkloadAsync(Kind.ReplicationController, 3);
        await controller.UntilAsync(
            "status: {observedGeneration: 1, replicas: 2, conditions: [{type: ReplicaFailure, status: 'True'}]}"
        );
        await controller.UpdateAsync("spec.replicas: 2");
        await controller.UntilAsync("status: {observedGeneration: 2, conditions: []}");
    }

    [NodeTest(
        "PodDisruptionBudget: block an eviction until the PDB is updated to allow it",
        "PodDisruptionBudget: Status updates",
        "PodDisruptionBudget: update and patch status"
    )]
    public async Task A_budget_blocks_evictions_until_it_is_relaxed()
    {
        var budget = await CreateAsync(
            Kind.DisruptionBudget,
            "budget",
            "spec: {minAvailable: 3, selector.matchLabels.app: web}"
        );
        await CreateWorkloadAsync(Kind.ReplicaSet, 3);
        var pod = Ref(Kind.Pod, (await ReadyPodsAsync(3))[0]);
        await budget.UntilAsync(
            "status: {currentHealthy: 3, desiredHealthy: 3, expectedPods: 3, disruptionsAllowed: 0}"
        );
        await BlockedAsync();
        await budget.Status.UpdateAsync("status.disruptedPods: {$0: $1}", pod.Name, $"{DateTime.UtcNow:s}Z");
        (await budget.Status.GetAsync()).Node($"status.disruptedPods.{pod.Name}");
        await budget.Status.PatchAsync("status.disruptedPods: null");
        await budget.UpdateAsync("spec.minAvailable: 1");
        await budget.UntilAsync("status: {desiredHealthy: 1, disruptionsAllowed: 2}");
        (await EvictAsync(pod.Name)).Accepted();
        await pod.GoneAsync();

        await budget.PatchAsync("spec: {minAvailable: null, maxUnavailable: 0}");
        pod = Ref(Kind.Pod, (await ReadyPodsAsync(3))[0]);
        await budget.UntilAsync("status: {observedGeneration: 3, currentHealthy: 3, desiredHealthy: 3}");
        await BlockedAsync();
        await budget.DeleteAsync();
        (await EvictAsync(pod.Name)).Accepted();

        async Task BlockedAsync() =>
            (await EvictAsync(pod.Name)).Body.Shows("code: 429, details.causes: [{reason: DisruptionBudget}]");
    }
}
