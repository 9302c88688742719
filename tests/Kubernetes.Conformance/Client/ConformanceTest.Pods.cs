using System.Net.WebSockets;
using System.Text;

namespace Orchestrator.Kubernetes.Conformance.Client;

public abstract partial class ConformanceTest
{
    /// <summary>Image/build.sh makes them.</summary>
    protected const string Image = "conformance:1",
        OtherImage = "conformance:2";

    /// <summary>The script of a container that serves until it is stopped.</summary>
    protected const string Serve = "exec netcheck serve http:8080 udp:8081";

    protected const string Ready = "status.conditions: [{type: Ready, status: 'True'}]";

    /// <summary>Members of the spec of a pod that only the API is to see.</summary>
    protected const string Unschedulable = "nodeSelector: {no-such-label: x}";

    /// <summary>Members of a pod's spec that meet the Pod Security Standard "restricted".</summary>
    protected const string Restricted = """
        securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile.type: RuntimeDefault},
        containers.0.securityContext: {allowPrivilegeEscalation: false, capabilities.drop: [ALL]}
        """;

    protected static JsonObject Container(
        string name,
        string script = Serve,
        string members = "",
        params object?[] arguments
    ) => Yaml("name: $0, image: $1, command: [sh, -c, $2]", name, Image, script).With(members, arguments);

    protected static JsonObject PodSpec(string script = Serve, string members = "", params object?[] arguments) =>
        Yaml("terminationGracePeriodSeconds: 1, containers: [$0]", Container("main", script)).With(members, arguments);

    protected static JsonObject Template(string app, JsonObject? spec = null) =>
        Yaml("metadata.labels.app: $0, spec: $1", app, spec ?? PodSpec());

    /// <summary>Two arguments: these volumes, and their mounts below /mnt.</summary>
    protected static object[] Mounted(params JsonObject[] volumes) =>
        [volumes, volumes.Select(each => Yaml("name: $0, mountPath: $1", each["name"], $"/mnt/{each["name"]}"))];

    /// <summary>A script that prints the path, mode and content of these files below /mnt.</summary>
    protected static string Show(string files) =>
        $"cd /mnt; for file in {files}; do echo $file $(stat -Lc %a $file) $(cat $file); done";

    /// <summary>A pod whose label <c>app</c> is its name.</summary>
    protected Task<Resource> CreatePodAsync(
        string name,
        string script = Serve,
        string spec = "",
        params object?[] arguments
    ) => CreateAsync(Kind.Pod, name, "metadata.labels.app: $0, spec: $1", name, PodSpec(script, spec, arguments));

    /// <summary>Waits until it is ready; <see cref="Resource.Created"/> is that state.</summary>
    protected async Task<Resource> StartPodAsync(
        string name,
        string script = Serve,
        string spec = "",
        params object?[] arguments
    ) => Ref(Kind.Pod, await (await CreatePodAsync(name, script, spec, arguments)).UntilAsync(Ready));

    /// <summary>The lines that a pod "once" prints, which has to succeed.</summary>
    protected async Task<string[]> OutputAsync(string script, string spec = "", params object?[] arguments)
    {
        var pod = await CreatePodAsync("once", script, $"restartPolicy: Never, {spec}", arguments);
        return await SucceededAsync(pod);
    }

    protected async Task<string[]> SucceededAsync(Resource pod)
    {
        var ended = await RetryAsync(async () =>
            await pod.GetAsync() is var now && now.At("status.phase") == "Failed"
                ? now
                : now.Shows("status.phase: Succeeded")
        );
        var lines = await LogsAsync(pod, ended.Text("spec.containers.0.name"));
        Assert.True(ended.At("status.phase") == "Succeeded", $"{string.Join('\n', lines)}\n{ended["status"]}");
        return lines;
    }

    protected async Task<string[]> LogsAsync(Resource pod, string container = "main")
    {
        var response = await Api.SendAsync("GET", $"{pod.Path}/log?container={container}", accept: "*/*");
        Assert.True(response.Code == 200, response.Text);
        return Lines(response.Text);
    }

    /// <summary>The lines of a script's standard output, whatever its exit code.</summary>
    protected async Task<string[]> ExecAsync(Resource pod, string script, string container = "main")
    {
        var path =
            $"{pod.Path}/exec?container={container}&stdout=true&command=sh&command=-c&command={Uri.EscapeDataString(script)}";
        var messages = await ReceiveAsync(path, "v4.channel.k8s.io");
        return Lines(
            Encoding.UTF8.GetString([.. messages.Where(each => each is [1, ..]).SelectMany(each => each.Skip(1))])
        );
    }

    protected Task UntilOutputAsync(Resource pod, string script, params string[] lines) =>
        RetryAsync(async () => Assert.Equal(lines, await ExecAsync(pod, script)));

    /// <summary>All messages of a WebSocket.</summary>
    protected async Task<List<byte[]>> ReceiveAsync(string path, string protocol)
    {
        using var late = new CancellationTokenSource(Deadline);
        using var socket = new ClientWebSocket();
        socket.Options.AddSubProtocol(protocol);
        await socket.ConnectAsync(new Uri($"wss://{Target.Connection.Server.Authority}{path}"), Api.Http, late.Token);
        var (messages, message, buffer) = (new List<byte[]>(), new List<byte>(), new byte[4096]);
        while (await socket.ReceiveAsync(buffer, late.Token) is { MessageType: not WebSocketMessageType.Close } part)
        {
            message.AddRange(buffer.AsSpan(0, part.Count));
            if (!part.EndOfMessage)
                continue;
            messages.Add([.. message]);
            message.Clear();
        }

        return messages;
    }

    protected static JsonObject WorkloadSpec(Kind kind, string app, int replicas) =>
        Yaml(kind == Kind.ReplicationController ? "" : "selector.matchLabels.app: $0", app)
            .With("template: $0, replicas: $1", Template(app), kind == Kind.DaemonSet ? null : replicas);

    /// <summary>A workload "web" whose pods have the label <c>app: web</c>.</summary>
    protected Task<Resource> CreateWorkloadAsync(
        Kind kind,
        int replicas,
        string spec = "",
        params object?[] arguments
    ) => CreateAsync(kind, "web", "spec: $0", WorkloadSpec(kind, "web", replicas).With(spec, arguments));

    /// <summary>Waits until there are exactly so many pods of "web", all ready and with these members.</summary>
    protected Task<IReadOnlyList<JsonNode>> ReadyPodsAsync(
        int count,
        string members = "",
        params object?[] arguments
    ) =>
        RetryAsync(async () =>
        {
            var pods = await ListAsync(Kind.Pod, "labelSelector=app=web");
            Assert.True(pods.Count == count, $"expected {count} pods, found [{string.Join(", ", pods.Names())}]");
            Assert.All(pods, pod => pod.Shows($"metadata.deletionTimestamp: null, {Ready}").Shows(members, arguments));
            return pods;
        });

    /// <summary>Waits until the Deployment and the ReplicaSet with its template have this revision.</summary>
    protected Task UntilRevisionAsync(Resource deployment, long revision) =>
        RetryAsync(async () =>
        {
            const string Revision = "metadata.annotations: {'deployment.kubernetes.io/revision': $0}";
            var template = (await deployment.ExpectAsync(Revision, $"{revision}")).Node("spec.template");
            var current = Assert.Single(await ListAsync(Kind.ReplicaSet), each =>
                JsonNode.DeepEquals(
                    template,
                    each.Node("spec.template").With("metadata.labels.pod-template-hash: null")
                )
            );
            current.Shows(Revision, $"{revision}").Node("metadata.labels.pod-template-hash");
        });

    protected Task<ApiResponse> EvictAsync(string pod) =>
        Api.SendAsync(
            "POST",
            $"{Ref(Kind.Pod, pod).Path}/eviction",
            Yaml("apiVersion: policy/v1, kind: Eviction, metadata.name: $0", pod).ToJsonString()
        );

    /// <summary>The ready nodes that take any pod.</summary>
    protected async Task<IReadOnlyList<JsonNode>> NodesAsync() =>
        [
            .. (await ListAsync(Kind.Node, "fieldSelector=spec.unschedulable=false")).Where(node =>
                node.Has($"spec.unschedulable: null, {Ready}")
                && node.Items("spec.taints").All(taint => taint.At("effect") == "PreferNoSchedule")
            ),
        ];

    protected static string AddressOf(JsonNode node) =>
        node.Items("status.addresses").First(each => each.At("type") == "InternalIP").Text("address");

    /// <summary>A nodeSelector, which unlike nodeName goes through the scheduler.</summary>
    protected static JsonObject On(JsonNode node) =>
        Yaml("'kubernetes.io/hostname': $0", node.Node("metadata.labels")["kubernetes.io/hostname"]);

    protected static string[] Lines(string text) => text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
