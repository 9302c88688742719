namespace Orchestrator.Kubernetes.Conformance.Storage;

public sealed class DownwardApiTests : ConformanceTest
{
    const string Spec = "volumes: $0, containers.0.volumeMounts: $1";
    const string PodName = "{path: name, fieldRef.fieldPath: metadata.name}";
    const string Resources =
        "containers.0.resources: {requests: {cpu: 50m, memory: 32Mi}, limits: {cpu: 1250m, memory: 64Mi}}";

    static readonly string[] Fields = ["limits.cpu", "limits.memory", "requests.cpu", "requests.memory"];

    /// <summary>Cores are rounded up.</summary>
    static readonly string[] Amounts = ["2", "67108864", "1", "33554432"];

    static IEnumerable<JsonObject> ResourceItems =>
        Fields.Select(each =>
            Yaml("path: $0, resourceFieldRef: {containerName: main, resource: $0, divisor: '0'}", each)
        );

    static IEnumerable<JsonObject> ResourceVariables =>
        Fields.Select((each, i) => Yaml("name: $0, valueFrom.resourceFieldRef.resource: $1", $"R{i}", each));

    [NodeTest]
    [Row(
        [
            "DownwardAPI volume, CPU limits",
            "DownwardAPI volume, CPU request",
            "DownwardAPI volume, memory limits",
            "DownwardAPI volume, memory request",
            "DownwardAPI volume, pod name",
            "DownwardAPI volume, volume mode 0400",
            "DownwardAPI volume, file mode 0400",
        ],
        false
    )]
    [Row(
        [
            "Projected Volume, DownwardAPI, CPU limits",
            "Projected Volume, DownwardAPI, CPU request",
            "Projected Volume, DownwardAPI, memory limits",
            "Projected Volume, DownwardAPI, memory request",
            "Projected Volume, DownwardAPI, pod name",
            "Projected Volume, DownwardAPI, volume mode 0400 | DefaultMode",
            "Projected Volume, DownwardAPI, volume mode 0400 | item file",
        ],
        true
    )]
    public async Task Files_show_the_name_and_the_resources(bool projected)
    {
        var lines = await OutputAsync(
            Show("name/* strict/* item/* resources/*"),
            $"{Spec}, {Resources}",
            Mounted(
                Volume("name", projected, Items(PodName)),
                Volume("strict", projected, Items(PodName), mode: 256),
                Volume("item", projected, Items("{path: name, mode: 256, fieldRef.fieldPath: metadata.name}")),
                Volume("resources", projected, ResourceItems)
            )
        );
        Assert.Equal(
            [
                "name/name 644 once",
                "strict/name 400 once",
                "item/name 400 once",
                .. Fields.Zip(Amounts, (field, amount) => $"resources/{field} 644 {amount}"),
            ],
            lines
        );
    }

    [NodeTest("DownwardAPI, environment for CPU and memory limits and requests")]
    public async Task Variables_show_the_resources() =>
        Assert.Equal(
            [string.Join(' ', Amounts)],
            await OutputAsync("echo $R0 $R1 $R2 $R3", $"{Resources}, containers.0.env: $0", ResourceVariables)
        );

    [NodeTest(
        "DownwardAPI, environment for default CPU and memory limits and requests",
        "DownwardAPI volume, CPU limit, default node allocatable",
        "DownwardAPI volume, memory limit, default node allocatable",
        "Projected Volume, DownwardAPI, CPU limit, node allocatable",
        "Projected Volume, DownwardAPI, memory limit, node allocatable"
    )]
    public async Task Limits_default_to_what_the_node_can_allocate()
    {
        var lines = await OutputAsync(
            "echo $R0 $R1; for volume in /mnt/*; do echo $(cat $volume/limits.cpu) $(cat $volume/limits.memory); done",
            $"{Spec}, containers.0.env: $2",
            [
                .. Mounted(Volume("plain", false, ResourceItems), Volume("projected", true, ResourceItems)),
                ResourceVariables,
            ]
        );
        var node = await Ref(Kind.Node, (await Ref(Kind.Pod, "once").GetAsync()).Text("spec.nodeName")).GetAsync();
        var allocatable =
            $"{Math.Ceiling(Quantity(node.Text("status.allocatable.cpu")))} {Quantity(node.Text("status.allocatable.memory"))}";
        Assert.Equal([allocatable, allocatable, allocatable], lines);
    }

    [NodeTest]
    [Row(["DownwardAPI volume, update annotations", "DownwardAPI volume, update label"], false)]
    [Row(["Projected Volume, DownwardAPI, update annotation", "Projected Volume, DownwardAPI, update labels"], true)]
    public async Task Files_follow_labels_and_annotations(bool projected)
    {
        const string Script = "cd /mnt/meta; grep -e ^old= -e ^new= annotations labels";
        var items = Items(
            "{path: labels, fieldRef.fieldPath: metadata.labels}, {path: annotations, fieldRef.fieldPath: metadata.annotations}"
        );
        var pod = await CreateAsync(
            Kind.Pod,
            "web",
            "metadata: {labels.old: a, annotations.old: b}, spec: $0",
            PodSpec(Serve, Spec, Mounted(Volume("meta", projected, items)))
        );
        await pod.UntilAsync(Ready);
        await UntilOutputAsync(pod, Script, "annotations:old=\"b\"", "labels:old=\"a\"");
        await pod.UpdateAsync("metadata: {labels.new: c, annotations: {new: d, old: e}}");
        await UntilOutputAsync(
            pod,
            Script,
            "annotations:new=\"d\"",
            "annotations:old=\"e\"",
            "labels:new=\"c\"",
            "labels:old=\"a\""
        );
    }

    [NodeTest("Projected Volume, multiple projections")]
    public async Task One_volume_projects_all_sources()
    {
        await CreateAsync(Kind.ConfigMap, "values", "data.config: one");
        await CreateAsync(Kind.Secret, "values", "stringData.secret: two");
        var volume = Yaml(
            "name: all, projected.sources: [{configMap.name: values}, {secret.name: values}, {downwardAPI.items: $0}]",
            ResourceItems.Concat(Items(PodName))
        );
        var lines = await OutputAsync(
            $"cd /mnt/all; for file in config secret name {string.Join(' ', Fields)}; do cat $file; echo; done",
            $"{Spec}, {Resources}",
            Mounted(volume)
        );
        Assert.Equal(["one", "two", "once", .. Amounts], lines);
    }

    static IReadOnlyList<JsonNode> Items(string items) => Yaml($"items: [{items}]").Items();

    static JsonObject Volume(string name, bool projected, IEnumerable<JsonNode> items, int? mode = null) =>
        Yaml("name: $0", name)
            .With(
                projected
                    ? "projected: {defaultMode: $0, sources: [{downwardAPI.items: $1}]}"
                    : "downwardAPI: {defaultMode: $0, items: $1}",
                mode,
                items
            );
}
