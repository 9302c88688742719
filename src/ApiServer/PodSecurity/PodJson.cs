using System.Text.Json.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;

namespace Orchestrator.ApiServer.PodSecurity;

/// <summary>A JSON value that may be absent or of the wrong type: undeclared fields were not always validated.</summary>
readonly record struct JsonField(JsonNode? Node)
{
    public JsonField this[string name] => new((Node as JsonObject)?[name]);

    public bool Exists => Node is not null;

    /// <summary>Empty if absent.</summary>
    public string Text => Node?.ToString() ?? "";

    public bool IsTrue => Text == "true";

    public IEnumerable<JsonField> Items => (Node as JsonArray ?? []).Select(item => new JsonField(item));

    public IEnumerable<string> Keys =>
        (Node as JsonObject ?? []).Where(each => each.Value is not null).Select(each => each.Key);
}

/// <summary>A pod or pod template in its stored form, which is what a node runs and includes undeclared fields.</summary>
sealed class PodJson
{
    PodJson(JsonField pod, bool isTemplate)
    {
        (Spec, Annotations, IsTemplate) = (pod["spec"], pod["metadata"]["annotations"], isTemplate);
        Containers =
        [
            .. Spec["initContainers"].Items,
            .. Spec["containers"].Items,
            .. Spec["ephemeralContainers"].Items,
        ];
    }

    public JsonField Spec { get; }

    public JsonField Annotations { get; }

    public bool IsTemplate { get; }

    public IReadOnlyList<JsonField> Containers { get; }

    public JsonField Context => Spec["securityContext"];

    public IReadOnlyDictionary<string, string> AnnotationTexts() =>
        Annotations.Keys.ToDictionary(key => key, key => Annotations[key].Text);

    public static bool IsIn(Resource resource) => PathIn(resource) is not null;

    public static PodJson Of(Resource resource) =>
        new(
            (PathIn(resource) ?? []).Aggregate(
                new JsonField(JsonNode.Parse(ModelJson.Encode(resource))),
                (json, name) => json[name]
            ),
            resource is not Pod
        );

    /// <summary>The containers in which <paramref name="forbidden"/> finds values; null if there is none.</summary>
    public Offenders? InContainers(Func<JsonField, IEnumerable<string>> forbidden) =>
        Offenders.Among("container", Containers, forbidden, ofPod: []);

    public Offenders? InVolumes(Func<JsonField, IEnumerable<string>> forbidden) =>
        Offenders.Among("volume", Spec["volumes"].Items, forbidden, ofPod: []);

    /// <summary>The same for one field of the security contexts, which may be absent.</summary>
    /// <param name="path">Dotted, below <c>securityContext</c>.</param>
    /// <param name="includePod">The pod's own security context counts too.</param>
    public Offenders? InContexts(string path, Func<JsonField, bool> isForbidden, bool includePod = false)
    {
        var names = path.Split('.');
        return Offenders.Among("container", Containers, Forbidden, includePod ? Forbidden(Spec) : []);

        string[] Forbidden(JsonField owner) =>
            names.Aggregate(owner["securityContext"], (json, name) => json[name]) is var value && isForbidden(value)
                ? [value.Text]
                : [];
    }

    static string[]? PathIn(Resource resource) =>
        (resource.ApiVersion, resource.Kind) switch
        {
            ("v1", "Pod") => [],
            ("v1", "PodTemplate") => ["template"],


            ("v1", "ReplicationController")
            or
            ("batch/v1", "Job")
            or ("apps/v1", "Deployment" or "ReplicaSet" or "StatefulSet" or "DaemonSet") => ["spec", "template"],
            ("batch/v1", "CronJob") => ["spec", "jobTemplate", "spec", "template"],
            _ => null,
        };
}
