namespace Orchestrator.Kubernetes.Conformance;

/// <summary>The behaviours that are not counted.</summary>
static class KnownGaps
{
    /// <summary>Why nothing is shown of these. A test that claims one is skipped.</summary>
    public static IReadOnlyDictionary<string, string> Reasons { get; } =
        new Dictionary<string, string>
        {
            ["aggregator-supports-the-sample-apiserver"] =
                "not tested: it needs upstream's sample server of 1.17, which no package has. A stand-in extension server is tested",
        };

    /// <summary>What upstream's test has and ours lacks. Ours runs.</summary>
    public static IReadOnlyDictionary<string, string> Partial { get; } =
        new Dictionary<string, string>
        {
            [
                "API Chunking, server should support continue listing from the last key even if the original version has been compacted away"
            ] =
                "upstream's test would fail: it only waits, and here a list expires after at most 16,384 writes, not after a time",
            ["Custom Resource OpenAPI Publish, with validation schema"] =
                "upstream's test would fail: `kubectl explain` has no descriptions of `apiVersion` and `metadata`",
            ["StatefulSet, Recreate Failed Pod"] =
                "upstream's test would fail: a node does not reject a pod whose `hostPort` is taken. Ours sets the phase itself",
            ["ServiceCIDR API"] = "the test does not read the ServiceCIDR `kubernetes`, which has no status here",
            ["OIDC Discovery (ServiceAccountIssuerDiscovery)"] = "the test verifies the token itself, not from a pod",
            ["Proxy through apiserver to a Service"] = "no backend with HTTPS",
            ["Scheduling, HostPort matching and HostIP and Protocol not-matching"] =
                "the loopback port is not called with the node's address as the source",
        };

    /// <summary>Our tests follow the descriptions of these; nobody has compared them with upstream's sources.</summary>
    public static IReadOnlyList<string> NotCompared { get; } =
    [
        "Admission webhook, deny attach",
        "CronJob API Operations",
        "DNS, custom dnsConfig",
        "DaemonSet-Rollback",
        "Deployment Proportional Scaling",
        "Deployment, completes the scaling of a Deployment subresource",
        "Endpoint resource lifecycle",
        "EndpointSlice API | API Server",
        "EndpointSlice, multiple IPs, multiple ports",
        "EndpointSlice, single IP, multiple ports",
        "Kubectl, guestbook application",
        "Kubectl, replication controller",
        "Kubectl, scale replication controller",
        "Kubectl, server-side dry-run Pod",
        "Kubernetes Service",
        "PersistentVolumes(Claims), apply changes to a pv/pvc status",
        "PersistentVolumes(Claims), lifecycle",
        "Pod liveness probe, using grpc call, failure",
        "Pod liveness probe, using grpc call, success",
        "Pods, QOS",
        "Priority and Fairness PriorityLevelConfiguration API",
        "Projected Volume, multiple projections",
        "ReplicaSet, status sub-resource",
        "Security Context, runAsUser=65534",
        "Service endpoint latency, thresholds",
        "StatefulSet, Rolling Update",
        "StatefulSet, Rolling Update with Partition",
        "StatefulSet, status sub-resource",
        "custom-resource-definition-field-selectors-list-watch-register-informers",
    ];
}
