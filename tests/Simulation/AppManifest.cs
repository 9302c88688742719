namespace Orchestrator.Simulation;

/// <summary>A workload of any kind as YAML, with the settings that tests of rollouts and plans vary.</summary>
sealed record AppManifest(string Kind, string Name)
{
    public int Replicas { get; init; } = 2;

    public string Image { get; init; } = "v1";

    public string Cpu { get; init; } = "10m";

    /// <summary>Entries of the workload's annotations, in YAML flow style like the fragments below.</summary>
    public string Annotations { get; init; } = "";

    public string PodAnnotations { get; init; } = "";

    /// <summary>More fields of the workload's spec.</summary>
    public string Spec { get; init; } = "";

    public string PodSpec { get; init; } = "";

    public string Container { get; init; } = "";

    public const string ReadsPassword = "env: [{name: P, valueFrom: {secretKeyRef: {name: store, key: password}}}]";

    public const string HasClaim =
        "volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}]";

    public static string Secret(string data) =>
        "{apiVersion: v1, kind: Secret, metadata: {name: store}, stringData: {" + data + "}}";

    public static string ConfigMap(string data) =>
        "{apiVersion: v1, kind: ConfigMap, metadata: {name: store}, data: {" + data + "}}";

    public override string ToString()
    {
        var labels = Map($"app: {Name}");
        var container = Map(
            "name: main",
            $"image: {Image}",
            $"resources: {Map($"requests: {Map($"cpu: {Cpu}")}")}",
            Container
        );
        var pod = Map($"containers: [{container}]", Kind == "Job" ? "restartPolicy: Never" : "", PodSpec);
        var template =
            $"template: {Map($"metadata: {Map($"labels: {labels}", $"annotations: {Map(PodAnnotations)}")}", $"spec: {pod}")}";
        var selector = $"selector: {Map($"matchLabels: {labels}")}";
        var (version, spec) = Kind switch
        {
            "Pod" => ("v1", pod),
            "Job" => ("batch/v1", Map($"parallelism: {Replicas}", template, Spec)),
            "ReplicationController" => ("v1", Map($"replicas: {Replicas}", template, Spec)),
            "DaemonSet" => ("apps/v1", Map(selector, template, Spec)),
            _ => ("apps/v1", Map($"replicas: {Replicas}", selector, template, Spec)),
        };
        var metadata = Map($"name: {Name}", $"annotations: {Map(Annotations)}");
        return Map($"apiVersion: {version}", $"kind: {Kind}", $"metadata: {metadata}", $"spec: {spec}");
    }

    public static string Fields(params string[] fields) => string.Join(", ", fields.Where(field => field.Length > 0));

    static string Map(params string[] fields) => "{" + Fields(fields) + "}";
}
