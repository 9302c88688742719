namespace Orchestrator.Kubernetes.Conformance.Client;

/// <summary>A kind at one version, and where it is served.</summary>
public sealed record Kind(string ApiVersion, string Name, bool Namespaced = true)
{
    const string Admission = "admissionregistration.k8s.io/v1";

    public static readonly Kind Pod = new("v1", "Pod"),
        PodTemplate = new("v1", "PodTemplate"),
        ConfigMap = new("v1", "ConfigMap"),
        Secret = new("v1", "Secret"),
        Service = new("v1", "Service"),
        Endpoints = new("v1", "Endpoints"),
        ServiceAccount = new("v1", "ServiceAccount"),
        ResourceQuota = new("v1", "ResourceQuota"),
        ReplicationController = new("v1", "ReplicationController"),
        Namespace = new("v1", "Namespace", false),
        Node = new("v1", "Node", false),
        Deployment = new("apps/v1", "Deployment"),
        ReplicaSet = new("apps/v1", "ReplicaSet"),
        StatefulSet = new("apps/v1", "StatefulSet"),
        DaemonSet = new("apps/v1", "DaemonSet"),
        ControllerRevision = new("apps/v1", "ControllerRevision"),
        Job = new("batch/v1", "Job"),
        CronJob = new("batch/v1", "CronJob"),
        DisruptionBudget = new("policy/v1", "PodDisruptionBudget"),
        EndpointSlice = new("discovery.k8s.io/v1", "EndpointSlice"),
        PriorityClass = new("scheduling.k8s.io/v1", "PriorityClass", false),
        Crd = new("apiextensions.k8s.io/v1", "CustomResourceDefinition", false),
        MutatingWebhooks = new(Admission, "MutatingWebhookConfiguration", false),
        ValidatingWebhooks = new(Admission, "ValidatingWebhookConfiguration", false),
        Policy = new(Admission, "ValidatingAdmissionPolicy", false),
        PolicyBinding = new(Admission, "ValidatingAdmissionPolicyBinding", false);

    public string Group => ApiVersion.Contains('/') ? ApiVersion.Split('/')[0] : "";

    public string Version => ApiVersion.Split('/')[^1];

    public string Plural =>
        Name.ToLowerInvariant() switch
        {
            "endpoints" => "endpoints",
            [.. var stem, 'y'] => $"{stem}ies",
            [.., 's'] and var name => $"{name}es",
            var name => $"{name}s",
        };

    /// <summary>The path of its discovery document.</summary>
    public string Root => Group.Length == 0 ? "/api/v1" : $"/apis/{ApiVersion}";

    /// <summary>For the rows of tables: "apps/v1 Deployment", or "v1 Node cluster" for a kind without namespace.</summary>
    public static Kind Of(string text) =>
        new(text.Split(' ')[0], text.Split(' ')[1], !text.EndsWith(" cluster", StringComparison.Ordinal));

    /// <param name="namespace">Null for all.</param>
    public string PathIn(string? @namespace) =>
        Namespaced && @namespace is not null ? $"{Root}/namespaces/{@namespace}/{Plural}" : $"{Root}/{Plural}";
}
