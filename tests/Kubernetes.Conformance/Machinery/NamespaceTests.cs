namespace Orchestrator.Kubernetes.Conformance.Machinery;

public sealed class NamespaceTests : ConformanceTest
{
    Resource Own => Ref(Kind.Namespace, Namespace);

    [ApiTest(
        "Namespace, apply finalizer to a namespace",
        "Namespace, apply update to a namespace",
        "Namespace, apply changes to a namespace status",
        "Namespace patching"
    )]
    public async Task A_namespace_and_its_status_are_patched_and_updated()
    {
        await Own.MergeAsync("metadata.labels.patched: 'yes'");
        await Own.UpdateAsync("metadata: {labels.updated: 'yes', finalizers: [example.com/hold]}");
        await Own.ExpectAsync("metadata: {labels: {patched: 'yes', updated: 'yes'}, finalizers: [example.com/hold]}");
        await Own.UpdateAsync("metadata.finalizers: null");
        await Own.Sub("finalize")
            .PutAsync((await Own.GetAsync()).With("spec.finalizers: [kubernetes, example.com/hold]"));
        await Own.ExpectAsync("spec.finalizers: [example.com/hold]");
        await Own.Sub("finalize").PutAsync((await Own.GetAsync()).With("spec.finalizers: [kubernetes]"));
        await Own.ExpectAsync("spec.finalizers: {0: kubernetes, 1: null}");
        await Own.Status.ExpectAsync("status.phase: Active");
        await Own.Status.PatchAsync(
            "metadata.annotations.patched: 'yes', status.conditions: [{type: Patched, status: 'True', reason: Test, message: one}]"
        );
        await Own.Status.UpdateAsync(
            "status.conditions: [{type: Updated, status: 'True', reason: Test, message: two}]"
        );
        await Own.ExpectAsync("status.conditions: [{type: Updated}]");
    }

    [NodeTest("namespace-deletion-removes-pods", "namespace-deletion-removes-services")]
    public async Task Pods_and_services_go_with_their_namespace()
    {
        await StartPodAsync("web");
        await CreateAsync(Kind.Service, "web", "spec: {selector.app: web, ports: [{port: 80}]}");
        await Own.DeleteAsync();
        await Own.GoneAsync();
        await NewNamespaceAsync(Namespace);
        Assert.Empty(await ListAsync(Kind.Pod));
        Assert.Empty(await ListAsync(Kind.Service));
    }

    [NodeTest("Ordered Namespace Deletion")]
    public async Task Pods_are_deleted_before_other_objects()
    {
        var pod = await CreateAsync(Kind.Pod, "held", "metadata.finalizers: [example.com/hold], spec: $0", PodSpec());
        await pod.UntilAsync(Ready);
        var settings = await CreateAsync(Kind.ConfigMap, "settings");
        await Own.DeleteAsync();
        await RetryAsync(async () => (await pod.GetAsync()).Node("metadata.deletionTimestamp"));
        await Own.UntilAsync("status.phase: Terminating, status.conditions: [{type: NamespaceDeletionContentFailure}]");
        await settings.StaysAsync(3, "metadata.deletionTimestamp: null");
        await pod.UpdateAsync("metadata.finalizers: null");
        await settings.GoneAsync();
        await Own.GoneAsync();
    }
}
