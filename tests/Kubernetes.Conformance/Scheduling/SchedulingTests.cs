namespace Orchestrator.Kubernetes.Conformance.Scheduling;

public sealed class SchedulingTests : ConformanceTest
{
    const string Rejected =
        "spec.nodeName: null, status.conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable}]";

    static readonly Kind LimitRange = Kind.Of("v1 LimitRange");

    /// <summary>An extended resource of this test, so that it fills a node for no other.</summary>
    string Slots => $"example.com/{Namespace}";

    [ApiTest("LimitRange, resources")]
    public async Task A_limit_range_defaults_and_bounds_resources()
    {
        const string Limits = """
            spec.limits: [{type: Container, min: {cpu: 50m, memory: 100Mi}, max: {cpu: 500m, memory: 500Mi},
              default: {cpu: 500m, memory: 500Mi, ephemeral-storage: 9Gi}, defaultRequest: {cpu: 100m, memory: 200Mi, ephemeral-storage: 2Gi}}]
            """;
        using var watch = await WatchAsync(LimitRange, Mine);
        var range = await CreateAsync(LimitRange, "range", Limits);
        await watch.ExpectAsync("ADDED");
        await range.ExpectAsync(Limits);
        var attempt = 0;
        await RetryAsync(async () =>
            (await TryAsync(""))
                .Accepted()
                .Shows(
                    "spec.containers.0.resources: {requests: {cpu: 100m, memory: 200Mi, ephemeral-storage: 2Gi}, limits: {cpu: 500m, memory: 500Mi, ephemeral-storage: 9Gi}}"
                )
        );
        (await TryAsync("requests.memory: 150Mi, limits.cpu: 300m"))
            .Accepted()
            .Shows(
                "spec.containers.0.resources: {requests: {cpu: 300m, memory: 150Mi}, limits: {cpu: 300m, memory: 500Mi}}"
            );
        (await TryAsync("requests.cpu: 10m")).Rejected(403);
        (await TryAsync("limits.cpu: 600m")).Rejected(403);
        await range.UpdateAsync("spec.limits.0.min.cpu: 9m");
        await RetryAsync(async () => (await TryAsync("requests.cpu: 10m")).Accepted());
        Assert.InRange((await TryAsync("requests.cpu: 600m")).Code, 403, 422);
        await range.DeleteAsync(graceSeconds: 30);
        await range.GoneAsync();
        await RetryAsync(async () => (await TryAsync("requests.cpu: 600m")).Accepted());

        Task<ApiResponse> TryAsync(string resources) =>
            TryCreateAsync(
                Kind.Pod,
                $"pod-{++attempt}",
                "spec: $0",
                PodSpec(Serve, $"{Unschedulable}, containers.0.resources: $0", Yaml(resources))
            );
    }

    [ApiTest("LimitRange, list, patch and delete a LimitRange by collection")]
    public async Task Limit_ranges_are_listed_across_namespaces_and_deleted_in_one()
    {
        const string Limits = "spec.limits: [{type: Container, min.cpu: $0}]";
        var other = await NewNamespaceAsync($"{Namespace}-other");
        var range = await CreateAsync(LimitRange, "range", Limits, "50m");
        await CreateAsync(LimitRange, "range", $"{Limits}, metadata.namespace: $1", "50m", other.Name);
        Assert.Equal(2, (await ListEverywhereAsync(LimitRange, Mine)).Count);
        await range.MergeAsync(Limits, "9m");
        await DeleteCollectionAsync(LimitRange, Mine);
        Assert.Single(await ListEverywhereAsync(LimitRange, Mine)).Shows("metadata.namespace: $0", other.Name);
    }

    [ApiTest("Scheduler, Verify PriorityClass endpoints")]
    public async Task Only_the_description_of_a_priority_class_changes()
    {
        var priority = await CreateAsync(Kind.PriorityClass, Namespace, "value: 1");
        Assert.Single(await ListAsync(Kind.PriorityClass, Mine));
        await priority.MergeAsync("description: patched");
        await priority.UpdateAsync("description: updated");
        foreach (var immutable in new[] { "value: 2", "preemptionPolicy: Never" })
        {
            (await priority.TryPatchAsync(immutable)).Rejected(422);
            (await priority.TryUpdateAsync(immutable)).Rejected(422);
        }

        await priority.ExpectAsync("value: 1, description: updated");
        await DeleteCollectionAsync(Kind.PriorityClass, Mine);
    }

    [ApiTest("Scheduler, node selector not matching")]
    public async Task A_selector_that_matches_no_node_keeps_a_pod_waiting() =>
        await UntilRejectedAsync(await CreatePodAsync("web", Serve, Unschedulable));

    [NodeTest("Scheduler, node selector matching")]
    public async Task A_selector_picks_the_labelled_node()
    {
        var node = Ref(Kind.Node, (await NodesAsync())[^1]);
        var label = $"kubernetes.io/{Namespace}";
        await node.PatchAsync("metadata.labels: {$0: chosen}", label);
        // A kubelet that does not know the label yet rejects the pod, so it need not run.
        await (await CreatePodAsync("web", Serve, "nodeSelector: {$0: chosen}", label)).UntilAsync(
            "spec.nodeName: $0",
            node.Name
        );
        await node.PatchAsync("metadata.labels: {$0: null}", label);
    }

    [NodeTest("Scheduler, resource limits", Serial = true)]
    public async Task A_pod_waits_while_its_request_exceeds_what_is_left()
    {
        const string Spec = "nodeSelector: $0, containers.0.resources.requests.cpu: $1";
        var node = (await NodesAsync())[0];
        var most = $"{(long)(Quantity(node.Text("status.allocatable.cpu")) * 600)}m";
        var filler = await StartPodAsync("filler", Serve, Spec, On(node), most);
        var waiting = await CreatePodAsync("waiting", Serve, Spec, On(node), most);
        await UntilRejectedAsync(waiting);
        await filler.DeleteAsync();
        await waiting.UntilAsync(Ready);
    }

    [NodeTest("Scheduling, HostPort and Protocol match, HostIPs different but one is default HostIP (0.0.0.0)")]
    public async Task A_host_port_on_all_addresses_conflicts_with_one_on_a_single_address()
    {
        const string Spec =
            "nodeSelector: $0, containers.0.ports: [{hostPort: 54322, hostIP: $1, containerPort: 8080}]";
        var node = (await NodesAsync())[0];
        await StartPodAsync("all", Serve, Spec, On(node), "");
        await (await CreatePodAsync("single", Serve, Spec, On(node), AddressOf(node))).UntilAsync(Rejected);
    }

    [NodeTest]
    [Row(["Scheduler, Basic Preemption", "Verify the DisruptionTarget condition is added to the preempted pod"], false)]
    [Row(["Scheduler, Preemption for critical pod"], true)]
    public Task The_pod_of_the_lowest_priority_is_preempted(bool critical) => WithSlotsAsync(2, nodes: 2, async () =>
        {
            var low = await CreateAsync(
                Kind.Pod,
                "low",
                "metadata.finalizers: [example.com/hold], spec: $0",
                Taking(1, await PriorityAsync(1))
            );
            var spec = Taking(1, await PriorityAsync(2));
            var others = await Task.WhenAll(
                Enumerable.Range(0, 3).Select(i => CreateAsync(Kind.Pod, $"medium-{i}", "spec: $0", spec))
            );
            await Task.WhenAll(others.Append(low).Select(pod => pod.UntilAsync(Ready)));
            var high = await CreateAsync(
                Kind.Pod,
                Namespace,
                "metadata.namespace: $0, spec: $1",
                critical ? "kube-system" : Namespace,
                Taking(1, critical ? "system-cluster-critical" : await PriorityAsync(3))
            );
            try
            {
                await RetryAsync(async () =>
                    (
                        await low.ExpectAsync(
                            "status.conditions: [{type: DisruptionTarget, status: 'True', reason: PreemptionByScheduler}]"
                        )
                    ).Node("metadata.deletionTimestamp")
                );
                await low.PatchAsync("metadata.finalizers: null");
                await low.GoneAsync();
                await high.UntilAsync(Ready);
                foreach (var medium in others)
                    await medium.ExpectAsync($"metadata.deletionTimestamp: null, {Ready}");
            }
            finally
            {
                await high.DeleteAsync();
            }
        });

    [NodeTest("Pod preemption verification")]
    public Task A_pod_preempts_just_enough_replicas_of_lower_priorities() => WithSlotsAsync(10, nodes: 1, async () =>
        {
            var sets = new List<Resource>();
            foreach (var (priority, slots) in new[] { (1, 2), (2, 3), (3, 4) })
            {
                var name = $"priority-{priority}";
                sets.Add(
                    await CreateAsync(
                        Kind.ReplicaSet,
                        name,
                        "spec: $0",
                        WorkloadSpec(Kind.ReplicaSet, name, 1)
                            .With("template.spec: $0", Taking(slots, await PriorityAsync(priority)))
                    )
                );
                await sets[^1].UntilAsync("status.readyReplicas: 1");
            }

            using var watch = await WatchAsync(Kind.Pod);
            var kept = Assert.Single(await ListAsync(Kind.Pod, "labelSelector=app=priority-3"));
            await (await CreateAsync(Kind.Pod, "highest", "spec: $0", Taking(5, await PriorityAsync(4)))).UntilAsync(
                Ready
            );
            foreach (var set in sets[..2])
                await set.UntilAsync("status: {replicas: 1, readyReplicas: 0}");
            await Ref(Kind.Pod, kept).StaysAsync(Scaled(0, 5), $"metadata.deletionTimestamp: null, {Ready}");
            // The preemptor and one replacement of each victim: none of these is preempted again.
            for (var i = 0; i < 3; i++)
                await Ref(Kind.Pod, await watch.UntilAsync("ADDED")).ExpectAsync("metadata.deletionTimestamp: null");
        });

    async Task UntilRejectedAsync(Resource pod)
    {
        await pod.UntilAsync(Rejected);
        await RetryAsync(async () =>
            Assert.Contains(await ListAsync(Kind.Of("v1 Event")), each =>
                each.Has("type: Warning, reason: FailedScheduling")
                && each.Name().StartsWith(pod.Name, StringComparison.Ordinal)
            )
        );
    }

    JsonObject Taking(int slots, string priorityClass) =>
        PodSpec(
            Serve,
            "priorityClassName: $0, containers.0.resources.limits: {$1: $2}",
            priorityClass,
            Slots,
            $"{slots}"
        );

    /// <summary>Waits until admission knows the new class.</summary>
    async Task<string> PriorityAsync(int value)
    {
        var name = (await CreateAsync(Kind.PriorityClass, $"{Namespace}-{value}", "value: $0", value)).Name;
        var pod = Manifest(Kind.Pod, "trial").With("spec: $0", Taking(1, name)).ToJsonString();
        await RetryAsync(async () =>
            (await Api.SendAsync("POST", $"{Kind.Pod.PathIn(Namespace)}?dryRun=All", pod)).Accepted()
        );
        return name;
    }

    async Task WithSlotsAsync(int count, int nodes, Func<Task> test)
    {
        const string Amount = "status: {capacity: {$0: $1}, allocatable: {$0: $1}}";
        var chosen = (await NodesAsync()).Take(nodes).Select(node => Ref(Kind.Node, node).Status).ToList();
        foreach (var node in chosen)
            await node.PatchAsync(Amount, Slots, $"{count}");
        try
        {
            await test();
        }
        finally
        {
            foreach (var node in chosen)
                await node.PatchAsync(Amount, Slots, null);
        }
    }
}
