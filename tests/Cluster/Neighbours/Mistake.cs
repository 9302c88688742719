using Orchestrator.Testing.Clusters;
using static Orchestrator.Cluster.Neighbours.BadClients;
using static Orchestrator.Cluster.Neighbours.Manifests;

namespace Orchestrator.Cluster.Neighbours;

/// <summary>What a team gets wrong in a namespace of this name. Deleting that undoes it.</summary>
/// <param name="Files">Manifests that are applied in turn, until the server refuses one.</param>
sealed record Mistake(string Name, Func<IEnumerable<string>> Files)
{
    const string Idle = "exec sleep 1000",
        TooLarge = "image: hello:1, resources: {requests: {memory: 3Gi}}";

    /// <summary>Accepts connections and never reads them.</summary>
    const string Stalled = "busybox httpd -f -p 8080 & sleep 1; kill -STOP $!; exec sleep 1000";

    Mistake(string name, string manifest)
        : this(name, () => manifest is "" ? [] : [manifest]) { }

    /// <summary>Gets the cluster and the name.</summary>
    public Func<TestCluster, string, CancellationToken, Task>? Clients { get; init; }

    /// <summary>What a problem of <c>orch status</c> must mention.</summary>
    public string Culprit { get; init; } = Name;

    public static IReadOnlyList<Mistake> All { get; } =
    [
        Pods("replicas-typo", 100_000, Idle, $"{TooLarge}, env: [{{name: A, value: {new string('a', 12_000)}}}]"),
        new("parallelism-typo", Job("job", "parallelism: 100000", Idle, TooLarge)),
        Pods("wrong-image", 30, Idle, "image: hello:2, imagePullPolicy: Never"),
        Pods("crash-loop", 20, "exit 1"),
        new("failing-job", Job("job", "parallelism: 10, completions: 100000, backoffLimit: 100000", "exit 1")),
        Pods("oom-loop", 3, "exec busybox tail /dev/zero", "image: hello:1, resources: {limits: {memory: 64Mi}}"),
        Pods(
            "process-leak",
            1,
            "while :; do (while :; do sleep 1000 & done) 2>/dev/null; read -t 1 </dev/zero; done; wait"
        ),
        Pods("cpu-spin", 8, "while :; do :; done"),
        Pods("log-flood", 1, "exec busybox yes 'error: connection to the upstream was refused, retrying now'"),
        Pods(
            "fsync-storm",
            4,
            "while :; do busybox dd if=/dev/zero of=/tmp/f bs=1M count=16 conv=fsync 2>/dev/null; done"
        ),
        Pods(
            "probe-storm",
            20,
            Idle,
            "image: hello:1, readinessProbe: {exec: {command: [sleep, '5']}, periodSeconds: 1}"
        ),
        Site("stalled-uploads", Connections(800, Sources, "POST /", bodyBytes: 3 << 20)),
        Site("stalled-requests", Connections(4000, Sources, "GET /")),
        new("idle-connections", "") { Clients = Connections(4000, addresses: 1), Culprit = ".240" },
        new("many-certificates", () => [$"{Given.Service("site")}\n{Sites("site", 0, 900)}"]),
        new("api-hot-loop", "") { Clients = Api(32, "pods", TimeSpan.Zero) },
        new("watch-leak", "") { Clients = Api(10_000, "configmaps?watch=true", TimeSpan.FromSeconds(10)) },
        new("large-objects", () =>
            Enumerable
                .Range(0, 800)
                .Select(each => Object("v1", "ConfigMap", $"map-{each}", $"data: {{a: {new string('a', 500_000)}}}"))
                .Chunk(8)
                .Select(maps => string.Concat(maps))
        ),
        // Last, because the node then takes fewer pods for five minutes.
        Pods(
            "memory-leak",
            1,
            "busybox yes $(busybox seq 999) | busybox awk '{a[NR]=$0} NR%5000==0{system(\"sleep 0.1\")}'"
        ),
        Pods(
            "disk-fill",
            1,
            "for i in $(busybox seq 999); do busybox dd if=/dev/zero of=/tmp/$i bs=1M count=30; sleep 0.2; done"
        ),
    ];

    static Mistake Pods(string name, int replicas, string script, string container = "image: hello:1") =>
        new(name, Deployment("app", replicas, script, container));

    static Mistake Site(string name, Func<TestCluster, string, CancellationToken, Task> clients) =>
        new(name, Deployment(name, 1, Stalled) + Route(name)) { Clients = clients };
}
