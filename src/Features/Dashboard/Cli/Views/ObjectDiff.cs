using System.Text.Json.Nodes;
using Orchestrator.Contracts;
using Orchestrator.Manifests.Text;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Dashboard.Views;

/// <summary>Two versions of an object as the page may see them.</summary>
sealed class ObjectDiff
{
    public ObjectDiff(ResourceKey key, JsonObject? before, JsonObject? after)
    {
        Key = key;
        (Before, After) = ShownObjects.Specs(before, after);
    }

    public ResourceKey Key { get; }

    /// <summary>Null for an object that is created.</summary>
    public JsonObject? Before { get; }

    /// <summary>Null for an object that is deleted.</summary>
    public JsonObject? After { get; }

    public bool IsEmpty => JsonNode.DeepEquals(Before, After);

    public string Action =>
        Before is null ? "created"
        : After is null ? "deleted"
        : "changed";

    public static ObjectDiff Of(ResourceMessage? before, ResourceMessage? after)
    {
        var known = after ?? before ?? throw new ArgumentException("both versions are missing");
        return new(new ResourceKey(known.Kind, known.Namespace, known.Name), JsonOf(before), JsonOf(after));

        static JsonObject? JsonOf(ResourceMessage? message) =>
            message is null ? null : SourceForm.JsonOf(message.ToResource());
    }

    public JsonObject ToJson()
    {
        var json = Timeline.Reference(Key);
        json["action"] = Action;
        json["before"] = Before is null ? "" : YamlWriter.Write(Before);
        json["after"] = After is null ? "" : YamlWriter.Write(After);
        return json;
    }
}
