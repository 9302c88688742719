using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.ApiMachinery.ServerSideApply;
using Orchestrator.ApiServer.Admission;

namespace Orchestrator.ApiServer.Writers;

/// <summary>The scale subresource: a view of a workload's replicas, and writes through that view.</summary>
sealed class ScaleWriter(Draft draft, WriteTarget target)
{
    const string ApiVersion = "autoscaling/v1";
    const string Kind = "Scale";

    readonly DocumentWriter _parent = new(draft, target);
    readonly BodyDecoder _decoder = new(target, ApiVersion, Kind, UpstreamSchemas.Find(ApiVersion, Kind)!); // it is built in

    public static JsonObject Present(JsonObject parent)
    {
        var metadata = new JsonObject();
        foreach (var name in (string[])["name", "namespace", "uid", "resourceVersion", "creationTimestamp"])
            metadata[name] = parent["metadata"]?[name]?.DeepClone();
        return new JsonObject
        {
            ["kind"] = Kind,
            ["apiVersion"] = ApiVersion,
            ["metadata"] = metadata,
            ["spec"] = ReplicasIn(parent["spec"]) is not 0 and var replicas
                ? new JsonObject { ["replicas"] = replicas }
                : [],
            ["status"] = new JsonObject
            {
                ["replicas"] = ReplicasIn(parent["status"]),
                ["selector"] = SelectorText(parent["spec"]?["selector"] as JsonObject ?? []),
            },
        };
    }

    public void Replace(JsonObject body) => Write(_ => _decoder.Decode(body), isApply: false);

    // A Scale has one field to set, so an apply of it is a merge.
    public void Patch(PatchType type, JsonNode? patch) =>
        Write(
            scale => _decoder.Patch(scale, type == PatchType.Apply ? PatchType.Merge : type, patch),
            type == PatchType.Apply
        );

    void Write(Func<JsonObject, JsonObject> change, bool isApply)
    {
        var (live, before) = _parent.Live();
        var scale = change(Present(before));
        _parent.CheckVersion(live, scale);
        var replicas = ReplicasIn(scale["spec"]);
        if (replicas < 0)
            throw ApiException.Invalid(
                "autoscaling",
                Kind,
                target.Name,
                [FieldError.Invalid("spec.replicas", $"Invalid value: {replicas}: must be greater than or equal to 0")]
            );
        var after = before.DeepClone().AsObject();
        after["spec"]!["replicas"] = replicas; // what can be scaled has a spec
        var owner = new FieldOwner(target.Manager, target.Kind.ApiVersion, target.Subresource, draft.Now);
        _parent.AddUpdate(live, before, FieldTracking.Scale(before, after, owner, isApply, target.Force));
        draft.Steps[^1] = draft.Steps[^1] with { Warnings = _decoder.Warnings };
    }

    static int ReplicasIn(JsonNode? part) =>
        part?["replicas"] is { } number
            ? int.Parse(number.ToJsonString(), System.Globalization.CultureInfo.InvariantCulture)
            : 0;

    static string SelectorText(JsonObject selector)
    {
        // A ReplicationController's selector is a plain map.
        var isPlain = selector.Any(entry => entry.Value is JsonValue);
        var labels = (isPlain ? selector : selector["matchLabels"] as JsonObject ?? []).Select(each =>
            (each.Key, Text: $"{each.Key}={each.Value}")
        );
        var expressions = (isPlain ? [] : selector["matchExpressions"] as JsonArray ?? []).Select(each =>
        {
            var key = $"{each?["key"]}";
            var values = string.Join(
                ',',
                (each?["values"] as JsonArray ?? []).Select(value => $"{value}").Order(StringComparer.Ordinal)
            );
            var text = (string?)each?["operator"] switch
            {
                "In" => $"{key} in ({values})",
                "NotIn" => $"{key} notin ({values})",
                "DoesNotExist" => $"!{key}",
                _ => key,
            };
            return (Key: key, Text: text);
        });
        return string.Join(
            ',',
            labels.Concat(expressions).OrderBy(each => each.Key, StringComparer.Ordinal).Select(each => each.Text)
        );
    }
}
