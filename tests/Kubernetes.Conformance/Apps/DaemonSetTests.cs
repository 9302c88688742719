namespace Orchestrator.Kubernetes.Conformance.Apps;

public sealed class DaemonSetTests : ConformanceTest
{
    [NodeTest("DaemonSet-Creation", "DaemonSet-RollingUpdate")]
    public async Task Each_node_has_a_pod_that_is_replaced_and_updated()
    {
        var nodes = (await NodesAsync()).Names();
        var daemons = await CreateWorkloadAsync(Kind.DaemonSet, 0);
        var pods = await ReadyPodsAsync(nodes.Length);
        Assert.Equal(nodes, pods.Select(pod => pod.Text("spec.nodeName")).Order(StringComparer.Ordinal));

        var deleted = Ref(Kind.Pod, pods[0]);
        await deleted.DeleteAsync();
        await deleted.GoneAsync();
        await ReadyPodsAsync(nodes.Length);

        await HasRevisionAsync(1);
        await daemons.UpdateAsync("spec.template.spec.containers.0.image: $0", OtherImage);
        await ReadyPodsAsync(nodes.Length, "spec.containers.0.image: $0", OtherImage);
        await daemons.UntilAsync("status: {updatedNumberScheduled: $0, numberAvailable: $0}", nodes.Length);
        await HasRevisionAsync(2);
        await daemons.DeleteAsync();
        await UntilCountAsync(Kind.Pod, 0);

        async Task HasRevisionAsync(int number)
        {
            var set = await daemons.UntilAsync(
                "status: {desiredNumberScheduled: $0, currentNumberScheduled: $0, numberReady: $0}",
                nodes.Length
            );
            var revision = Assert.Single(
                await UntilCountAsync(Kind.ControllerRevision, number, "labelSelector=app=web"),
                each => each.Has("revision: $0", number)
            );
            await ReadyPodsAsync(
                nodes.Length,
                "metadata.labels.controller-revision-hash: $0",
                revision.Text("metadata.labels.controller-revision-hash")
            );
            // Clients find the current revision by comparing these bytes.
            var patch = Yaml("spec.template: $0", set.Node("spec.template").With("$patch: replace"));
            var (expected, found) = (Sorted(patch)?.ToJsonString(), revision.Node("data").ToJsonString());
            Assert.True(expected == found, $"expected {expected}\nfound {found}");
        }

        static JsonNode? Sorted(JsonNode? node) =>
            node switch
            {
                JsonObject members => new JsonObject(
                    members
                        .OrderBy(each => each.Key, StringComparer.Ordinal)
                        .Select(each => KeyValuePair.Create(each.Key, Sorted(each.Value)))
                ),
                JsonArray list => new JsonArray([.. list.Select(Sorted)]),
                _ => node?.DeepClone(),
            };
    }

    /// <summary>A controller may back off for a minute.</summary>
    [NodeTest("DaemonSet-FailedPodCreation")]
    [Trait("Duration", "long")]
    public async Task A_failed_pod_is_replaced()
    {
        var count = (await NodesAsync()).Count;
        await CreateWorkloadAsync(Kind.DaemonSet, 0);
        var failed = Ref(Kind.Pod, (await ReadyPodsAsync(count))[0]);
        await failed.Status.UpdateAsync("status.phase: Failed");
        await failed.GoneAsync();
        await ReadyPodsAsync(count);
    }

    [NodeTest("DaemonSet-NodeSelection")]
    public async Task Pods_follow_the_labels_of_nodes()
    {
        var daemons = await CreateWorkloadAsync(Kind.DaemonSet, 0, "template.spec.nodeSelector: {$0: blue}", Namespace);
        await daemons.UntilAsync("status: {observedGeneration: 1, desiredNumberScheduled: 0}");
        Assert.Empty(await ListAsync(Kind.Pod));
        var node = Ref(Kind.Node, (await NodesAsync())[0]);
        await node.PatchAsync("metadata.labels: {$0: blue}", Namespace);
        await ReadyPodsAsync(1, "spec.nodeName: $0", node.Name);
        await node.PatchAsync("metadata.labels: {$0: green}", Namespace);
        await UntilCountAsync(Kind.Pod, 0);
        await daemons.MergeAsync("spec.template.spec.nodeSelector: {$0: green}", Namespace);
        await ReadyPodsAsync(1, "spec.nodeName: $0", node.Name);
        await daemons.UntilAsync("status: {desiredNumberScheduled: 1, currentNumberScheduled: 1, numberReady: 1}");
        await node.PatchAsync("metadata.labels: {$0: null}", Namespace);
        await UntilCountAsync(Kind.Pod, 0);
    }

    [NodeTest("DaemonSet-Rollback")]
    public async Task A_rollback_keeps_the_pods_that_were_not_updated()
    {
        const string Probe = "spec.template.spec.containers.0.readinessProbe";
        var count = (await NodesAsync()).Count;
        var daemons = await CreateWorkloadAsync(Kind.DaemonSet, 0);
        await ReadyPodsAsync(count);
        await daemons.UpdateAsync($"{Probe}: {{tcpSocket.port: 1, periodSeconds: 60}}");
        var kept = await RetryAsync(async () =>
        {
            var pods = await ListAsync(Kind.Pod);
            Assert.Contains(pods, pod => pod.At("spec.containers.0.readinessProbe") is not null);
            return pods.Where(pod =>
                    pod.Has("spec.containers.0.readinessProbe: null, metadata.deletionTimestamp: null")
                )
                .Names();
        });
        Assert.NotEmpty(kept);
        await daemons.UpdateAsync($"{Probe}: null");
        Assert.Subset(
            (await ReadyPodsAsync(count, "status.containerStatuses.0.restartCount: 0")).Names().ToHashSet(),
            kept.ToHashSet()
        );
    }

    /// <summary>Kubernetes deletes one of two equal revisions when anything, such as a node's label, wakes its controller.</summary>
    [ApiTest("ControllerRevision, resource lifecycle", Serial = true)]
    public async Task Revisions_are_listed_written_and_numbered()
    {
        const string Selector = "labelSelector=app=web";
        var daemons = await CreateWorkloadAsync(Kind.DaemonSet, 0, $"template.spec.{Unschedulable}");
        var first = Ref(Kind.ControllerRevision, (await UntilCountAsync(Kind.ControllerRevision, 1, Selector))[0]);
        first.Created.Shows("metadata.ownerReferences.0.uid: $0", daemons.Created.Uid());
        await first.MergeAsync("metadata.labels.patched: 'yes'");
        await daemons.UntilAsync("status.observedGeneration: 1");
        await first.StaysAsync(2, "revision: 1");
        var second = await CreateAsync(
            Kind.ControllerRevision,
            "web-second",
            "metadata: {labels: $0, ownerReferences: $1}, data: $2, revision: 2",
            first.Created.Node("metadata.labels").With("controller-revision-hash: second"),
            first.Created.Node("metadata.ownerReferences"),
            first.Created["data"]
        );
        await UntilCountAsync(Kind.ControllerRevision, 2, Selector);
        await first.DeleteAsync();
        await UntilCountAsync(Kind.ControllerRevision, 1, Selector);
        await second.UpdateAsync("metadata.labels.updated: 'yes'");
        await daemons.PatchAsync("spec.template.spec.terminationGracePeriodSeconds: 2");
        await UntilCountAsync(Kind.ControllerRevision, 2, Selector);
        await DeleteCollectionAsync(Kind.ControllerRevision, "labelSelector=updated=yes");
        (await UntilCountAsync(Kind.ControllerRevision, 1, Selector))[0].Shows("revision: 3");
    }
}
