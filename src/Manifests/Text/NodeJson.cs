using System.Text.Json.Nodes;

namespace Orchestrator.Manifests.Text;

/// <summary>A piece of a manifest as JSON, where no record says what it should be.</summary>
static class NodeJson
{
    /// <summary>Of a repeated key the last one wins, as in Kubernetes.</summary>
    public static JsonNode? From(Node node) =>
        node switch
        {
            MappingNode mapping => From(mapping),
            SequenceNode sequence => new JsonArray([.. sequence.Items.Select(From)]),
            ScalarNode { Kind: ScalarKind.Null } => null,
            ScalarNode { Kind: ScalarKind.Boolean } scalar when !Scalars.CanBeString(scalar) => Scalars.BooleanOf(
                scalar.Text
            ),
            ScalarNode scalar when Scalars.WholeNumberOf(scalar) is { } whole => whole,
            ScalarNode { Kind: ScalarKind.Float } scalar => Scalars.FloatOf(scalar.Text),
            _ => ((ScalarNode)node).Text,
        };

    /// <summary>How many mappings and lists are nested in it.</summary>
    public static int DepthOf(Node node) =>
        node switch
        {
            MappingNode mapping => 1 + mapping.Entries.Select(entry => DepthOf(entry.Value)).DefaultIfEmpty().Max(),
            SequenceNode sequence => 1 + sequence.Items.Select(DepthOf).DefaultIfEmpty().Max(),
            _ => 0,
        };

    static JsonObject From(MappingNode mapping)
    {
        var json = new JsonObject();
        foreach (var entry in mapping.Entries)
            json[entry.Key] = From(entry.Value);
        return json;
    }
}
