namespace Orchestrator.Kubernetes.Conformance.Machinery;

[Trait("Duration", "long")]
public sealed class GarbageCollectionTests : ConformanceTest
{
    const int Replicas = 10;
    const int QuietSeconds = 5;

    [ApiTest]
    [Row(["Garbage Collector, delete deployment,  propagation policy background"], "apps/v1 Deployment")]
    [Row(
        ["Garbage Collector, delete replication controller, propagation policy background"],
        "v1 ReplicationController"
    )]
    public async Task Background_deletion_removes_all_dependents(string kind)
    {
        var owner = await CreateAsync(Kind.Of(kind), "with.dot", "spec: $0", WorkloadSpec(Kind.Of(kind), "web", 2));
        await UntilCountAsync(Kind.Pod, 2);
        await owner.DeleteAsync("Background");
        await UntilCountAsync(Kind.ReplicaSet, 0);
        await UntilCountAsync(Kind.Pod, 0);
    }

    [ApiTest]
    [Row(
        ["Garbage Collector, delete deployment, propagation policy orphan"],
        "apps/v1 Deployment",
        "apps/v1 ReplicaSet",
        2
    )]
    [Row(
        ["Garbage Collector, delete replication controller, propagation policy orphan"],
        "v1 ReplicationController",
        "v1 Pod",
        Replicas
    )]
    public async Task Orphans_stay_without_their_owner(string kind, string dependent, int replicas)
    {
        var owner = await CreateWorkloadAsync(Kind.Of(kind), replicas);
        await owner.UntilAsync("status.replicas: $0", replicas);
        var pods = (await UntilCountAsync(Kind.Pod, replicas)).Names();
        await owner.DeleteAsync("Orphan");
        await owner.GoneAsync();
        await ThroughoutAsync(Scaled(QuietSeconds, 30), async () =>
            Assert.Equal(
                pods,
                (await ListAsync(Kind.Pod)).Where(pod => pod.Has("metadata.deletionTimestamp: null")).Names()
            )
        );
        var orphans = await ListAsync(Kind.Of(dependent));
        Assert.NotEmpty(orphans);
        Assert.All(orphans, each => each.Shows("metadata.ownerReferences: []"));
    }

    [ApiTest("Garbage Collector, delete replication controller, after owned pods")]
    public async Task Foreground_deletion_removes_the_pods_first()
    {
        var owner = await CreateWorkloadAsync(Kind.ReplicationController, Replicas);
        var held = Ref(Kind.Pod, (await UntilCountAsync(Kind.Pod, Replicas))[0]);
        await held.PatchAsync("metadata.finalizers: [example.com/hold]");
        await owner.DeleteAsync("Foreground");
        await UntilCountAsync(Kind.Pod, 1);
        await owner.StaysAsync(2, "metadata.finalizers: [foregroundDeletion]");
        await held.PatchAsync("metadata.finalizers: null");
        await owner.GoneAsync();
        Assert.Empty(await ListAsync(Kind.Pod));
    }

    [ApiTest("Garbage Collector, multiple owners")]
    public async Task A_pod_with_another_owner_stays()
    {
        var first = await CreateWorkloadAsync(Kind.ReplicationController, Replicas);
        var second = await CreateAsync(
            Kind.ReplicationController,
            "other",
            "spec: $0",
            WorkloadSpec(Kind.ReplicationController, "other", 0)
        );
        var shared = (await UntilCountAsync(Kind.Pod, Replicas)).Take(Replicas / 2).ToList();
        foreach (var pod in shared)
            await Ref(Kind.Pod, pod).MergeAsync("metadata.ownerReferences: [$0]", ReferenceTo(second));
        await first.DeleteAsync("Foreground");
        await first.GoneAsync();
        var left = await ListAsync(Kind.Pod);
        Assert.Equal(shared.Names(), left.Names());
        Assert.All(left, pod =>
            pod.Shows("metadata: {deletionTimestamp: null, ownerReferences: {0.name: other, 1: null}}")
        );
    }

    [ApiTest("Garbage Collector, dependency cycle")]
    public async Task A_cycle_of_owners_blocks_nothing()
    {
        Resource[] pods = [await CreatePodAsync("a"), await CreatePodAsync("b"), await CreatePodAsync("c")];
        for (var i = 0; i < pods.Length; i++)
            await pods[i]
                .PatchAsync(
                    "metadata.ownerReferences: [$0]",
                    ReferenceTo(pods[(i + 2) % 3]).With("controller: true, blockOwnerDeletion: true")
                );
        await pods[0].DeleteAsync("Foreground");
        await UntilCountAsync(Kind.Pod, 0);
    }

    static JsonObject ReferenceTo(Resource owner) =>
        Yaml("apiVersion: v1, kind: $0, name: $1, uid: $2", owner.Created["kind"], owner.Name, owner.Created.Uid());
}
