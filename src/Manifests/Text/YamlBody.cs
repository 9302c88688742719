using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.Manifests.Checking;

namespace Orchestrator.Manifests.Text;

/// <summary>A request body or a patch that is written in YAML.</summary>
public static class YamlBody
{
    /// <summary>As for JSON, it bounds the error message and the Warning headers.</summary>
    const int MaxDuplicates = 100;

    /// <exception cref="ApiException">It is not one YAML document.</exception>
    public static JsonNode? Parse(string text) => Parse(text, out _);

    /// <param name="duplicateFields">The paths of repeated keys, of which the last one wins.</param>
    /// <exception cref="ApiException">It is not one YAML document.</exception>
    public static JsonNode? Parse(string text, out IReadOnlyList<string> duplicateFields)
    {
        List<Problem> problems = [];
        var documents = YamlText.Read("body", text, problems);
        if (problems.Count > 0)
            throw ApiException.BadRequest($"error decoding YAML: {problems[0]}");
        if (documents is not [var document])
            throw ApiException.BadRequest($"expected one YAML document, found {documents.Count}");
        if (NodeJson.DepthOf(document) > JsonBody.MaxDepth)
            throw ApiException.BadRequest($"the body is nested more than {JsonBody.MaxDepth} levels deep");
        duplicateFields = [.. Duplicates(document, "").Take(MaxDuplicates)];
        return NodeJson.From(document);
    }

    static IEnumerable<string> Duplicates(Node node, string path) =>
        node switch
        {
            MappingNode mapping => from same in mapping.Entries.GroupBy(entry => entry.Key, StringComparer.Ordinal)
            let below = Field.Below(path, same.Key)
            from found in Enumerable
                .Repeat(below, same.Count() > 1 ? 1 : 0)
                .Concat(Duplicates(same.Last().Value, below))
            select found,
            SequenceNode list => list.Items.SelectMany((item, i) => Duplicates(item, $"{path}[{i}]")),
            _ => [],
        };
}
