using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Defaulting;
using Orchestrator.Model.Nodes;

namespace Orchestrator.ApiServer.Documents;

/// <summary>Shows <see cref="ConditionTaints"/>, and keeps them out of exact values, where they would outlast their cause.</summary>
static class ShownTaints
{
    public static void Add(TypedObject document, Node node)
    {
        foreach (var taint in ConditionTaints.Of(node))
            document.Ensure("spec").Append("taints", JsonOf(taint));
    }

    /// <summary>A copy without those that <see cref="Add"/> gives the stored node.</summary>
    public static JsonObject Trimmed(JsonObject document, Node live)
    {
        var copy = document.DeepClone().AsObject();
        if (copy["spec"]?["taints"] is not JsonArray list)
            return copy;
        var derived = ConditionTaints.Of(live).Select(JsonOf).ToList();
        list.RemoveAll(each => derived.Exists(shown => JsonNode.DeepEquals(shown, each)));
        if (list.Count == 0)
            copy["spec"]?.AsObject().Remove("taints");
        return copy;
    }

    static JsonObject JsonOf(Taint taint)
    {
        var json = new JsonObject { ["key"] = taint.Key, ["effect"] = $"{taint.Effect}" };
        if (taint.TimeAdded is { } time)
            json["timeAdded"] = $"{time.UtcDateTime:s}Z";
        return json;
    }
}
