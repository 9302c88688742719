using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Defaulting;
using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.ApiMachinery.Conversion;

/// <summary>
/// Converts a decoded HorizontalPodAutoscaler in place. Version 1 carries what it has no fields for in annotations. The caller decodes
/// the result, which removes the fields of the other version.
/// </summary>
static class AutoscalerConversion
{
    const string Metrics = "autoscaling.alpha.kubernetes.io/metrics";
    const string CurrentMetrics = "autoscaling.alpha.kubernetes.io/current-metrics";
    const string Behavior = "autoscaling.alpha.kubernetes.io/behavior";
    const string Conditions = "autoscaling.alpha.kubernetes.io/conditions";

    static readonly JsonSerializerOptions Unescaped = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static void ToV1(JsonObject autoscaler)
    {
        var (spec, status) = (autoscaler["spec"]!, autoscaler["status"]!); // filled in by the decoder
        var (metrics, current) = (Objects(spec["metrics"]), Objects(status["currentMetrics"]));
        spec["targetCPUUtilizationPercentage"] = metrics
            .Select(each => CpuPercent(each, "target"))
            .FirstOrDefault(each => each is not null);
        status["currentCPUUtilizationPercentage"] = current
            .Select(each => CpuPercent(each, "current"))
            .LastOrDefault(each => each is not null);

        var annotations = Annotations(autoscaler);
        var others = metrics.Where(each => CpuPercent(each, "target") is null);
        Write(Metrics, new JsonArray([.. others.Select(each => MetricConversion.ToV1(each, "target"))]));
        Write(CurrentMetrics, new JsonArray([.. current.Select(each => MetricConversion.ToV1(each, "current"))]));
        Write(Behavior, spec["behavior"] is { } behavior ? BehaviorWithGoNames(behavior) : null);
        Write(Conditions, status["conditions"]);

        void Write(string name, JsonNode? value)
        {
            if (value is null or JsonArray { Count: 0 })
                annotations.Remove(name);
            else
                annotations[name] = value.ToJsonString(Unescaped);
        }
    }

    public static void ToV2(JsonObject autoscaler)
    {
        var (spec, status) = (autoscaler["spec"]!, autoscaler["status"]!); // filled in by the decoder
        var annotations = Annotations(autoscaler);
        var metrics = Objects(Take<JsonArray>(Metrics)).ConvertAll(each => MetricConversion.ToV2(each, "target"));
        if (JsonScalars.AsInteger(spec["targetCPUUtilizationPercentage"]) is { } target)
            metrics.Add(WorkloadDefaults.CpuUtilizationMetric(target));
        spec["metrics"] =
            metrics.Count > 0 ? new JsonArray([.. metrics]) : new JsonArray(WorkloadDefaults.CpuUtilizationMetric());

        if (Take<JsonArray>(CurrentMetrics) is { } current)
            status["currentMetrics"] = new JsonArray([
                .. Objects(current).Select(each => MetricConversion.ToV2(each, "current")),
            ]);
        else if (status["currentCPUUtilizationPercentage"] is { } percent)
            status["currentMetrics"] = new JsonArray(
                new JsonObject
                {
                    ["type"] = "Resource",
                    ["resource"] = new JsonObject
                    {
                        ["name"] = "cpu",
                        ["current"] = new JsonObject { ["averageUtilization"] = percent.DeepClone() },
                    },
                }
            );

        if (Take<JsonObject>(Behavior) is { } behavior && behavior.Any(each => each.Value is not null))
            spec["behavior"] = WithJsonNames(behavior);
        status["conditions"] = Take<JsonArray>(Conditions);

        T? Take<T>(string name)
            where T : JsonNode
        {
            if (JsonScalars.AsText(annotations[name]) is not { } text)
                return null;
            annotations.Remove(name);
            try
            {
                return JsonBody.Parse(Encoding.UTF8.GetBytes(text), out _) as T
                    ?? throw ApiException.BadRequest(
                        $"expected a JSON {(typeof(T) == typeof(JsonArray) ? "array" : "object")}"
                    );
            }
            catch (ApiException error)
            {
                throw ApiException.BadRequest($"annotation {name}: {error.Message}");
            }
        }
    }

    static JsonObject Annotations(JsonObject autoscaler) =>
        (autoscaler["metadata"]!["annotations"] ??= new JsonObject()).AsObject();

    static List<JsonObject> Objects(JsonNode? list) =>
        [
            .. (list?.AsArray() ?? []).Select(each =>
                each as JsonObject ?? throw ApiException.BadRequest("a metric must be an object")
            ),
        ];

    static JsonNode? CpuPercent(JsonObject metric, string side) =>
        (string?)metric["type"] == "Resource" && (string?)metric["resource"]?["name"] == "cpu"
            ? metric["resource"]?[side]?["averageUtilization"]?.DeepClone()
            : null;

    /// <summary>Upstream marshals its internal type here, which has no JSON tags.</summary>
    static JsonObject BehaviorWithGoNames(JsonNode behavior)
    {
        return new() { ["ScaleUp"] = Rules(behavior["scaleUp"]), ["ScaleDown"] = Rules(behavior["scaleDown"]) };

        static JsonObject? Rules(JsonNode? rules) =>
            rules is null
                ? null
                : new()
                {
                    ["StabilizationWindowSeconds"] = rules["stabilizationWindowSeconds"]?.DeepClone(),
                    ["SelectPolicy"] = rules["selectPolicy"]?.DeepClone(),
                    ["Policies"] = WithInitials(rules["policies"], char.ToUpperInvariant),
                    ["Tolerance"] = rules["tolerance"]?.DeepClone(),
                };
    }

    static JsonNode? WithJsonNames(JsonNode node) => WithInitials(node, char.ToLowerInvariant);

    static JsonNode? WithInitials(JsonNode? node, Func<char, char> change)
    {
        if (node is JsonArray items)
            return new JsonArray([.. items.Select(each => WithInitials(each, change))]);
        if (node is not JsonObject fields)
            return node?.DeepClone();
        var renamed = new JsonObject();
        foreach (var (name, value) in fields.Where(each => each.Key.Length > 0))
            renamed[change(name[0]) + name[1..]] = WithInitials(value, change);
        return renamed;
    }
}
