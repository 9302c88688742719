using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Nodes;

namespace Orchestrator.ApiServer.Documents;

/// <summary>Shows <see cref="ConditionTaints"/>, and keeps them out of exact values, where they would outlast their cause.</summary>
static class ShownTaints
{
    public static void Add(JsonObject document, Node node)
    {
        foreach (var taint in ConditionTaints.Of(node))
        {
            JsonNode shown = new JsonObject { ["key"] = taint.Key, ["effect"] = $"{taint.Effect}" };
            if (taint.TimeAdded is { } time)
                shown["timeAdded"] = $"{time.UtcDateTime:s}Z";
            ((document["spec"] ??= new JsonObject())["taints"] ??= new JsonArray()).AsArray().Add(shown);
        }
    }

    /// <summary>A copy without those that <see cref="Add"/> gives the stored node.</summary>
    public static JsonObject Trimmed(JsonObject document, Node live)
    {
        JsonObject copy = document.DeepClone().AsObject(),
            derived = [];
        if (copy["spec"]?["taints"] is not JsonArray list)
            return copy;
        Add(derived, live);
        list.RemoveAll(each => derived["spec"].ObjectsIn("taints").Any(shown => JsonNode.DeepEquals(shown, each)));
        if (list.Count == 0)
            copy["spec"]?.AsObject().Remove("taints");
        return copy;
    }
}
