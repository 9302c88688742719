using System.Text.Json.Nodes;

namespace Orchestrator.ApiMachinery.Conversion;

/// <summary>Converts an autoscaler's metric between version 2 and the flatter form in the annotations of version 1.</summary>
/// <remarks><c>side</c> is <c>target</c> for a metric of the spec and <c>current</c> for one of the status.</remarks>
static class MetricConversion
{
    static readonly string[] Sources = ["object", "pods", "resource", "containerResource", "external"];

    public static JsonObject ToV1(JsonObject metric, string side)
    {
        var converted = new JsonObject { ["type"] = metric["type"]?.DeepClone() };
        foreach (var source in Sources.Where(each => metric[each] is not null))
        {
            var flat = converted[source] = new JsonObject();
            foreach (var (name, path, isAlwaysPresent) in Fields(source, side))
                if (
                    path.Aggregate(metric[source], (node, step) => node?[step]) is var value
                    && (value is not null || isAlwaysPresent)
                )
                    flat[name] = value?.DeepClone() ?? "0";
        }

        return converted;
    }

    public static JsonObject ToV2(JsonObject metric, string side)
    {
        var converted = new JsonObject { ["type"] = metric["type"]?.DeepClone() };
        foreach (var source in Sources.Where(each => metric[each] is not null))
        {
            if (metric[source] is not JsonObject flat)
            {
                converted[source] = metric[source]?.DeepClone(); // for the decoder to reject
                continue;
            }

            var nested = converted[source] = new JsonObject();
            foreach (var (name, path, isAlwaysPresent) in Fields(source, side))
            {
                var parent = path.Length == 1 ? nested : nested[path[0]] ??= new JsonObject();
                parent[path[^1]] = flat[name]?.DeepClone() ?? (isAlwaysPresent ? "0" : null);
            }

            if (side == "target" && nested[side] is { } target)
                target["type"] = source switch
                {
                    "object" when target["averageValue"] is null => "Value",
                    "external" when target["value"] is not null => "Value",
                    _ => target["averageUtilization"] is null ? "AverageValue" : "Utilization",
                };
        }

        return converted;
    }

    /// <summary>In the order of version 1, in which some quantities are zero instead of absent.</summary>
    static (string Name, string[] Path, bool IsAlwaysPresent)[] Fields(string source, string side) =>
        source switch
        {
            "object" =>
            [
                ("target", ["describedObject"], false),
                ("metricName", ["metric", "name"], false),
                ($"{side}Value", [side, "value"], true),
                ("selector", ["metric", "selector"], false),
                ("averageValue", [side, "averageValue"], false),
            ],
            "pods" =>
            [
                ("metricName", ["metric", "name"], false),
                ($"{side}AverageValue", [side, "averageValue"], true),
                ("selector", ["metric", "selector"], false),
            ],
            "external" =>
            [
                ("metricName", ["metric", "name"], false),
                ("metricSelector", ["metric", "selector"], false),
                ($"{side}Value", [side, "value"], side == "current"),
                ($"{side}AverageValue", [side, "averageValue"], false),
            ],
            _ =>
            [
                ("name", ["name"], false),
                ($"{side}AverageUtilization", [side, "averageUtilization"], false),
                ($"{side}AverageValue", [side, "averageValue"], side == "current"),
                ("container", ["container"], false),
            ],
        };
}
