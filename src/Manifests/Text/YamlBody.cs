using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.Manifests.Text;

/// <summary>A request body or a patch that is written in YAML.</summary>
public static class YamlBody
{
    /// <summary>As for JSON, it bounds the error message and the Warning headers.</summary>
    const int MaxDuplicates = 100;

    /// <exception cref="ApiException">It is not one YAML document.</exception>
    public static JsonNode? Parse(string text) => Parse(text, out _);

    /// <param name="repeatedKeys">Upstream's message for each repeated key. The last value wins.</param>
    /// <exception cref="ApiException">It is not one YAML document.</exception>
    public static JsonNode? Parse(string text, out IReadOnlyList<string> repeatedKeys)
    {
        List<Problem> problems = [];
        var documents = YamlText.Read("body", text, problems);
        if (problems.Count > 0)
            throw ApiException.BadRequest($"error decoding YAML: {problems[0]}");
        if (documents is not [var document])
            throw ApiException.BadRequest($"expected one YAML document, found {documents.Count}");
        if (NodeJson.DepthOf(document) > JsonBody.MaxDepth)
            throw ApiException.BadRequest($"the body is nested more than {JsonBody.MaxDepth} levels deep");
        repeatedKeys =
        [
            .. RepeatedKeys
                .In(document)
                .Select(each => $"line {each.Value.Place.Line}: key \"{each.Key}\" already set in map")
                .Distinct()
                .Take(MaxDuplicates),
        ];
        return NodeJson.From(RepeatedKeys.Remove(document, "", []));
    }
}
