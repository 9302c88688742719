using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Conversion;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Manifests.Text;

namespace Orchestrator.Manifests.Checking;

/// <summary>Reads an object of a built-in kind's other version as the version that is stored.</summary>
static class StoredVersions
{
    /// <summary>Any other document as it is; null if there are problems.</summary>
    public static MappingNode? Convert(MappingNode document, string path, List<Problem> problems)
    {
        if (
            (document.Find("apiVersion"), document.Find("kind"))
                is not
                (ScalarNode { Text: var version }, ScalarNode { Text: var kind })
            || BuiltInResources.Registry.FindByKind(version, kind) is not { IsBuiltIn: true, StoredAs: { } stored }
        )
            return document;
        try
        {
            if (NodeJson.DepthOf(document) > JsonBody.MaxDepth)
                throw ApiException.BadRequest(ReadProblems.TooDeep);
            List<string> unknown = [];
            var decoded = ObjectDecoder.Decode(
                (JsonObject)NodeJson.From(document)!,
                UpstreamSchemas.Find(version, kind)!,
                unknown
            ); // a mapping, of a built-in kind
            problems.AddRange(
                unknown.Select(field => new Problem(
                    Places.Nearest(document, field),
                    FieldPath.Below(path, field),
                    $"unknown field in {version}"
                ))
            );
            if (unknown.Count > 0)
                return null;
            var converted = VersionConversion.Convert(decoded, stored);
            converted.Remove("status"); // decoding adds an empty one
            return (MappingNode)JsonText.Read(document.Place, Encoding.UTF8.GetBytes(converted.ToJsonString()));
        }
        catch (ApiException invalid)
        {
            problems.Add(new Problem(document.Place, path, invalid.Message));
            return null;
        }
    }
}
