using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Registry;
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

    static readonly ScalePaths OfWorkloads = new(".spec.replicas", ".status.replicas", "");

    public static JsonObject Present(JsonObject parent, ResourceDefinition kind)
    {
        var paths = kind.Custom?.Scale ?? OfWorkloads;
        var status = new JsonObject { ["replicas"] = ReplicasAt(parent, paths.Status) };
        var selector = kind.Custom is null
            ? SelectorText(parent["spec"]?["selector"] as JsonObject ?? [])
            : parent.Descendant(paths.Selector).AsString();
        if (selector is { Length: > 0 })
            status["selector"] = selector;
        var metadata = new JsonObject();
        foreach (var name in (string[])["name", "namespace", "uid", "resourceVersion", "creationTimestamp"])
        {
            if (parent["metadata"]?[name] is { } value)
                metadata[name] = value.DeepClone();
        }

        return new JsonObject
        {
            ["kind"] = Kind,
            ["apiVersion"] = ApiVersion,
            ["metadata"] = metadata,
            ["spec"] = ReplicasAt(parent, paths.Spec) is not 0 and var replicas
                ? new JsonObject { ["replicas"] = replicas }
                : [],
            ["status"] = status,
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
        var (live, before) = _parent.Live(withOwners: true);
        var scale = change(Present(before, target.Kind));
        _parent.CheckVersion(live, scale);
        var replicas = ReplicasAt(scale, OfWorkloads.Spec);
        if (replicas < 0)
            throw ApiException.Invalid(
                "autoscaling",
                Kind,
                target.Name,
                [FieldError.Invalid("spec.replicas", $"Invalid value: {replicas}: must be greater than or equal to 0")]
            );
        var path = (target.Kind.Custom?.Scale ?? OfWorkloads).Spec;
        var after = WithReplicas(before, target.Kind, replicas);
        var owner = new FieldOwner(target.Manager, target.Kind.ApiVersion, target.Subresource, draft.Now);
        after = FieldTracking.Scale(before, after, owner, isApply, target.Force, path);
        _parent.AddUpdate(live, before, after, FieldOwners.TakeFrom(after) ?? FieldOwners.None);
        draft.Steps[^1] = draft.Steps[^1] with { Warnings = _decoder.Warnings };
    }

    static int ReplicasAt(JsonObject json, string path) => (int)(json.Descendant(path).AsDouble() ?? 0);

    internal static JsonObject WithReplicas(JsonObject parent, ResourceDefinition kind, int replicas)
    {
        var path = (kind.Custom?.Scale ?? OfWorkloads).Spec;

        // A CRD may have been stored unchecked, and the right to scale must reach nothing but the spec.
        if (path.Split('.') is not ["", "spec", _, ..] names || names.Length > JsonBody.MaxDepth)
            throw ApiException.BadRequest($"the specReplicasPath {path} is not a field below .spec");
        var changed = parent.DeepClone().AsObject();
        var holder = names[1..^1]
            .Aggregate(changed, (json, name) =>
                (json[name] ??= new JsonObject()) as JsonObject
                ?? throw ApiException.BadRequest($"{name} in {path} is not an object")
            );
        holder[names[^1]] = replicas;
        return changed;
    }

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
