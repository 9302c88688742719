namespace Orchestrator.Kubernetes.Conformance.Machinery;

public sealed class QuotaTests : ConformanceTest
{
    const string Requests =
        "containers.0.resources: {requests: {cpu: 500m, memory: 200Mi}, limits: {cpu: '1', memory: 400Mi}}";

    [ApiTest]
    [Row(["ResourceQuota, object count quota, configmap"], "v1 ConfigMap", "configmaps", "")]
    [Row(
        ["ResourceQuota, object count quota, secret", "ResourceQuota, object count quota, resourcequotas"],
        "v1 Secret",
        "secrets",
        ""
    )]
    [Row(["ResourceQuota, object count quota, replicaSet"], "apps/v1 ReplicaSet", "count/replicasets.apps", "spec: $0")]
    [Row(
        ["ResourceQuota, object count quota, replicationController"],
        "v1 ReplicationController",
        "replicationcontrollers",
        "spec: $0"
    )]
    public async Task Objects_are_counted_and_released(string kindName, string resource, string body)
    {
        const string Used = "status: {hard: {$0: '5', resourcequotas: '1'}, used: {$0: $1, resourcequotas: '1'}}";
        var kind = Kind.Of(kindName);
        await Ref(Kind.ConfigMap, "kube-root-ca.crt").UntilAsync("");
        var before = (await ListAsync(kind)).Count;
        var quota = await CreateAsync(
            Kind.ResourceQuota,
            "quota",
            "spec.hard: {$0: '5', resourcequotas: '1'}",
            resource
        );
        await quota.UntilAsync(Used, resource, $"{before}");
        var counted = await RetryAsync(() => CreateAsync(kind, "counted", body, WorkloadSpec(kind, "web", 0)));
        await quota.UntilAsync(Used, resource, $"{before + 1}");
        await counted.DeleteAsync();
        await quota.UntilAsync(Used, resource, $"{before}");
    }

    [ApiTest("ResourceQuota, object count quota, service")]
    public async Task Services_and_their_node_ports_are_counted_limited_and_released()
    {
        const string Spec = "spec: {type: $0, ports: [{port: 80}]}",
            Used = "status.used: {services: $0, 'services.nodeports': $1}";
        var quota = await CreateAsync(
            Kind.ResourceQuota,
            "quota",
            "spec.hard: {services: '10', 'services.nodeports': '1', 'services.loadbalancers': '1'}"
        );
        await quota.UntilAsync(Used, "0", "0");
        await RetryAsync(() => CreateAsync(Kind.Service, "inner", Spec, "ClusterIP"));
        await CreateAsync(Kind.Service, "outer", Spec, "NodePort");
        await quota.UntilAsync(Used, "2", "1");
        (await TryCreateAsync(Kind.Service, "exceeds", Spec, "LoadBalancer")).Rejected(403, "services.nodeports");
        await DeleteCollectionAsync(Kind.Service, Mine);
        await quota.UntilAsync(Used, "0", "0");
    }

    [ApiTest("ResourceQuota, object count quota, pod")]
    public async Task A_pods_requests_are_counted_limited_and_released()
    {
        const string Amounts =
            "{pods: $0, cpu: $1, memory: $2, ephemeral-storage: $3, 'requests.example.com/dongle': $4}";
        var quota = await CreateAsync(
            Kind.ResourceQuota,
            "quota",
            $"spec.hard: {Amounts}",
            "5",
            "1",
            "500Mi",
            "50Gi",
            "3"
        );
        await quota.UntilAsync($"status.hard: {Amounts}", "5", "1", "500Mi", "50Gi", "3");
        await quota.UntilAsync($"status.used: {Amounts}", "0", "0", "0", "0", "0");
        var pod = await RetryAsync(() =>
            CreatePodAsync(
                "fits",
                Serve,
                $"{Unschedulable}, containers.0.resources: $0",
                Yaml(
                    "requests: {cpu: 500m, memory: 252Mi, ephemeral-storage: 30Gi, 'example.com/dongle': '2'}, limits: {'example.com/dongle': '2'}"
                )
            )
        );
        await quota.UntilAsync($"status.used: {Amounts}", "1", "500m", "252Mi", "30Gi", "2");
        (
            await TryCreateAsync(
                Kind.Pod,
                "exceeds",
                "spec: $0",
                PodSpec(Serve, "containers.0.resources.requests: {cpu: 600m, memory: 100Mi}")
            )
        ).Rejected(403, "exceeded quota");
        (
            await TryCreateAsync(
                Kind.Pod,
                "exceeds",
                "spec: $0",
                PodSpec(Serve, "containers.0.resources.limits: {cpu: 1m, memory: 9Mi, 'example.com/dongle': '2'}")
            )
        ).Rejected(403, "exceeded quota", "dongle");
        (await pod.TryUpdateAsync("spec.containers.0.resources.requests.cpu: 100m")).Rejected(422);
        await quota.ExpectAsync("status.used.cpu: 500m");
        await pod.DeleteAsync();
        await quota.UntilAsync($"status.used: {Amounts}", "0", "0", "0", "0", "0");
    }

    [ApiTest]
    [Row(
        ["ResourceQuota, quota scope, BestEffort and NotBestEffort scope"],
        "BestEffort",
        "",
        Requests,
        "pods: '5'",
        "pods: '1'"
    )]
    [Row(
        ["ResourceQuota, quota scope, Terminating and NotTerminating scope"],
        "Terminating",
        $"activeDeadlineSeconds: 3600, {Requests}",
        Requests,
        "pods: '5', 'requests.cpu': '1', 'requests.memory': 500Mi, 'limits.cpu': '2', 'limits.memory': 1Gi",
        "pods: '1', 'requests.cpu': 500m, 'requests.memory': 200Mi, 'limits.cpu': '1', 'limits.memory': 400Mi"
    )]
    public async Task A_pod_counts_in_its_scope_only(
        string scope,
        string inScope,
        string outOfScope,
        string hard,
        string used
    )
    {
        var nothing = Yaml(hard).ToDictionary(each => each.Key, _ => "0");
        Resource[] quotas = [await QuotaAsync(scope), await QuotaAsync($"Not{scope}")];
        foreach (
            var (spec, counting, other) in new[] { (inScope, quotas[0], quotas[1]), (outOfScope, quotas[1], quotas[0]) }
        )
        {
            var pod = await RetryAsync(() => CreatePodAsync("pod", Serve, $"{Unschedulable}, {spec}"));
            await counting.UntilAsync("status.used: $0", Yaml(used));
            await other.ExpectAsync("status.used: $0", nothing);
            await pod.DeleteAsync();
            await counting.UntilAsync("status.used: $0", nothing);
            await pod.GoneAsync();
        }

        async Task<Resource> QuotaAsync(string name)
        {
            var quota = await CreateAsync(
                Kind.ResourceQuota,
                name.ToLowerInvariant(),
                "spec: {scopes: [$0], hard: $1}",
                name,
                Yaml(hard)
            );
            await quota.UntilAsync("status: {hard: $0, used: $1}", Yaml(hard), nothing);
            return quota;
        }
    }

    [ApiTest("ResourceQuota, apply changes to a ResourceQuota status")]
    public async Task The_status_is_written_apart_from_the_spec()
    {
        const string First = "hard: {cpu: 500m, memory: 500Mi}",
            Second = "hard: {cpu: '1', memory: 1Gi}";
        var quota = await CreateAsync(Kind.ResourceQuota, "quota", $"spec.{First}");
        using var watch = await WatchAsync(Kind.ResourceQuota);
        await quota.Status.UpdateAsync($"status.used: null, status.{First}");
        await quota.UntilAsync($"status.{First}");
        await quota.PatchAsync($"spec.{Second}");
        await quota.Status.PatchAsync($"status.{Second}");
        await quota.Status.UntilAsync($"spec.{Second}, status.{Second}");
        (await quota.Status.TryPatchAsync("spec.hard.cpu: '9', status.hard.cpu: '2'"))
            .Accepted()
            .Shows($"spec.{Second}, status.hard.cpu: '2'");
        await watch.UntilAsync("MODIFIED", $"spec.{Second}, status.hard.cpu: '2'");
        // Kubernetes restores it only every five minutes.
        if (Testing.Cases.Full)
            await RetryAsync(() => quota.ExpectAsync($"status.{Second}"), extraSeconds: 300);
    }
}
