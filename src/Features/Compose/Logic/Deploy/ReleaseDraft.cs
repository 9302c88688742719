using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Syntax;
using Orchestrator.Manifests;
using Orchestrator.Model.Services;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Compose.Deploy;

/// <summary>A copy of manifests as JSON, while they are edited.</summary>
sealed class ReleaseDraft(IEnumerable<ManifestObject> objects)
{
    readonly List<(Place Place, JsonObject Json)> _objects =
    [
        .. objects.Select(each => (each.Place, each.Written.DeepClone().AsObject())),
    ];

    /// <summary>The objects with a pod template.</summary>
    public IEnumerable<JsonObject> Workloads =>
        _objects.Select(each => each.Json).Where(each => ProjectChanges.WrittenTemplateOf(each) is not null);

    public static string NameOf(JsonNode json) => $"{json["metadata"]?["name"]}";

    /// <summary>The label's value; null for what several services share.</summary>
    public static string? ServiceOf(JsonNode json) => (string?)json["metadata"]?["labels"]?[ComposeNames.ServiceLabel];

    public static JsonObject PodSpecOf(JsonObject workload) =>
        At(workload["spec"]?["jobTemplate"]?.AsObject() ?? workload, "spec", "template", "spec");

    public static JsonObject ContainerOf(JsonObject workload) => Items(PodSpecOf(workload), "containers").First();

    public static JsonObject AnnotationsOf(JsonObject json) => At(json, "metadata", "annotations");

    /// <summary>Creates what is missing on the way.</summary>
    public static JsonObject At(JsonObject json, params string[] path) =>
        path.Aggregate(json, (parent, key) => (parent[key] ??= new JsonObject()).AsObject());

    public static IEnumerable<JsonObject> Items(JsonNode? json, string list) =>
        json?[list]?.AsArray().OfType<JsonObject>() ?? [];

    public IEnumerable<JsonObject> OfKind(string kind) =>
        _objects.Select(each => each.Json).Where(each => (string?)each["kind"] == kind);

    public IEnumerable<JsonObject> Of(string? service, string kind) =>
        OfKind(kind).Where(each => ServiceOf(each) == service);

    public void Add(Place place, JsonObject json) => _objects.Add((place, json));

    public Place PlaceOf(JsonObject json) => _objects.Find(each => each.Json == json).Place;

    /// <summary>Tells a diagnosis which command undoes a change, and whether the last one was itself an undo.</summary>
    public void Mark(bool isRollback)
    {
        foreach (var each in Workloads.Except(OfKind(Job.KindName)).Concat(OfKind(Ingress.KindName)))
            AnnotationsOf(each)[ReleaseAnnotations.AppliedBy] = isRollback
                ? ReleaseAnnotations.Rollback
                : ReleaseAnnotations.Deploy;
        foreach (var service in OfKind(Service.KindName))
            AnnotationsOf(service)[ReleaseAnnotations.AppliedBy] = ReleaseAnnotations.Deploy;
    }

    /// <summary>Checks each as <c>orch apply</c> would.</summary>
    public List<ManifestObject> Read(string @namespace, Diagnostics diagnostics)
    {
        List<ManifestObject> objects = [];
        foreach (var (place, json) in _objects)
        {
            var read = ManifestReader.ReadJson(NameOf(json), Encoding.UTF8.GetBytes(json.ToJsonString()), @namespace);
            foreach (var problem in read.Problems)
                diagnostics.Error(place, "", $"its {json["kind"]} is invalid: {problem.Path}: {problem.Message}");
            objects.AddRange(read.Objects.Select(each => new ManifestObject(place, json, each.Resource)));
        }

        return objects;
    }
}
