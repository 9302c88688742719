using Orchestrator.Testing;
using static Orchestrator.Cluster.Clients.TestNamespace;

namespace Orchestrator.Cluster.Clients;

[Collection(OnTheSharedCluster.Name)]
public sealed class KubectlPodTests(SharedCluster shared)
{
    const string Manifest = """
        apiVersion: node.k8s.io/v1
        kind: RuntimeClass
        metadata: {name: changed-pods}
        handler: orun
        overhead: {podFixed: {cpu: 5m}}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: cache, namespace: changed-pods}
        spec: {ports: [{port: 6000}]}
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: app, namespace: changed-pods}
        spec:
          runtimeClassName: changed-pods
          terminationGracePeriodSeconds: 0
          readinessGates: [{conditionType: example.com/open}]
          containers:
          - name: main
            image: hello:1
            command: [/bin/sh, -c, 'echo "$0"; while :; do sleep 1; done', '$(CACHE_SERVICE_HOST):$(CACHE_SERVICE_PORT)']
            resources: {requests: {cpu: 10m}}
        """;

    [CondaFact(Kubectl)]
    public async Task A_pod_of_a_runtime_class_finds_its_service_and_is_gated_resized_and_debugged()
    {
        await using var ns = await CreateAsync(shared.Cluster, "changed-pods");
        await shared.Cluster.ApplyAsync(Manifest);
        await ns.WaitAsync("pod/app", "condition=ContainersReady");
        Assert.Equal(
            "5m ReadinessGatesNotReady",
            await ns.GetAsync("pod/app", """{.spec.overhead.cpu} {.status.conditions[?(@.type=="Ready")].reason}""")
        );

        await ns.KubectlAsync(
            "patch pod app --subresource status -p",
            """{"status":{"conditions":[{"type":"example.com/open","status":"True"}]}}"""
        );
        await ns.WaitAsync("pod/app", "condition=Ready");
        await ns.KubectlAsync(
            "patch pod app --subresource resize -p",
            """{"spec":{"containers":[{"name":"main","resources":{"requests":{"cpu":"20m"}}}]}}"""
        );
        await ns.WaitAsync("pod/app", "jsonpath={.status.containerStatuses[0].resources.requests.cpu}=20m");
        await ns.KubectlAsync(
            "debug app --image hello:1 --target main -c debug --profile general -- busybox cat /proc/1/comm"
        );
        await ns.WaitAsync("pod/app", "jsonpath={.status.ephemeralContainerStatuses[0].state.terminated.exitCode}=0");

        Assert.Equal("sh", await ns.KubectlAsync("logs app -c debug"));
        Assert.Equal(
            $"{await ns.GetAsync("service/cache", "{.spec.clusterIP}")}:6000",
            await ns.KubectlAsync("logs app -c main")
        );
        Assert.Equal(
            "True 0 3",
            await ns.GetAsync(
                "pod/app",
                """{.status.conditions[?(@.type=="example.com/open")].status} {.status.containerStatuses[0].restartCount} {.status.observedGeneration}"""
            )
        );
        await ns.KubectlAsync("delete runtimeclass changed-pods");
    }
}
