using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Manifests;
using Orchestrator.Model.Meta;

namespace Orchestrator.Compose.Conversion;

/// <summary>Collects a project's objects, and checks each as <c>orch apply</c> would.</summary>
sealed class ManifestList(string project, string @namespace)
{
    /// <summary>What others refer to comes first.</summary>
    static readonly string[] Order = ["NetworkPolicy", "PersistentVolumeClaim", "ConfigMap", "Secret", "Service"];

    readonly OrderedDictionary<ResourceKey, (JsonObject Json, Setting Origin, string Identity)> _objects = [];
    readonly Dictionary<ResourceKey, Place> _external = [];

    public IReadOnlyList<(ResourceKey Key, Place Place)> External =>
        [.. _external.Select(each => (each.Key, each.Value))];

    public void Require(string kind, string name, Setting origin) =>
        _external.TryAdd(new(kind, @namespace, name), origin.Place);

    public bool Has(string kind, string name) => _objects.ContainsKey(new(kind, @namespace, name));

    /// <param name="service">Null for what several services may share.</param>
    /// <param name="identity">What the object stands for, if it may be added repeatedly.</param>
    /// <returns>Its metadata.</returns>
    public JsonObject Add(
        string kind,
        string name,
        Setting origin,
        string? service,
        JsonObject? body,
        string? identity = null
    )
    {
        ResourceKey key = new(kind, @namespace, name);
        var labels = Json.Object(
            (ComposeNames.ProjectLabel, ComposeNames.LabelValue(project)),
            (ComposeNames.ServiceLabel, service is null ? null : ComposeNames.LabelValue(service))
        );
        var metadata = new JsonObject().Set(("name", name), ("namespace", @namespace), ("labels", labels));
        var json = new JsonObject().Set(("apiVersion", ApiVersionOf(kind)), ("kind", kind), ("metadata", metadata));
        json.Set([.. (body ?? []).Select(field => (field.Key, field.Value?.DeepClone()))]);
        identity ??= origin.Path;
        if (!_objects.TryAdd(key, (json, origin, identity)) && _objects[key].Identity != identity)
            origin.Error($"this and {_objects[key].Origin.Path} both need the name {name} in the cluster; rename one");
        return metadata;
    }

    public List<ManifestObject> Checked()
    {
        List<ManifestObject> objects = [];
        foreach (var (key, (json, origin, _)) in _objects.OrderBy(each => (uint)Array.IndexOf(Order, each.Key.Kind)))
        {
            var read = ManifestReader.ReadJson(key.Name, Encoding.UTF8.GetBytes(json.ToJsonString()), @namespace);
            foreach (var problem in read.Problems)
                origin.Error($"its {key.Kind} is invalid: {problem.Path}: {problem.Message}");
            foreach (var warning in read.Warnings)
                origin.Warn($"its {key.Kind}: {warning.Path}: {warning.Message}");
            objects.AddRange(read.Objects.Select(each => new ManifestObject(origin.Place, json, each.Resource)));
        }

        return objects;
    }

    static string ApiVersionOf(string kind) =>
        kind switch
        {
            "Deployment" or "DaemonSet" or "StatefulSet" => "apps/v1",
            "Job" or "CronJob" => "batch/v1",
            "NetworkPolicy" or "Ingress" => "networking.k8s.io/v1",
            _ => "v1",
        };
}
