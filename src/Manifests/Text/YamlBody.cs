using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.Manifests.Text;

/// <summary>A request body or a patch that is written in YAML.</summary>
public static class YamlBody
{
    /// <exception cref="ApiException">It is not one YAML document.</exception>
    public static JsonNode? Parse(string text)
    {
        List<Problem> problems = [];
        var documents = YamlText.Read("body", text, problems);
        if (problems.Count > 0)
            throw ApiException.BadRequest($"error decoding YAML: {problems[0]}");
        if (documents is not [var document])
            throw ApiException.BadRequest($"expected one YAML document, found {documents.Count}");
        return NodeJson.DepthOf(document) <= JsonBody.MaxDepth
            ? NodeJson.From(document)
            : throw ApiException.BadRequest($"the body is nested more than {JsonBody.MaxDepth} levels deep");
    }
}
