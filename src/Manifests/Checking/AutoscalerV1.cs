using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Conversion;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Manifests.Text;
using Orchestrator.Model.Autoscaling;

namespace Orchestrator.Manifests.Checking;

/// <summary>Reads a HorizontalPodAutoscaler of autoscaling/v1 as the v2 that is stored.</summary>
static class AutoscalerV1
{
    const string Version = "autoscaling/v1";

    /// <summary>Any other document as it is; null if there are problems.</summary>
    public static MappingNode? Convert(MappingNode document, string path, List<Problem> problems)
    {
        if (
            (document.Find("apiVersion"), document.Find("kind"))
            is not
            (ScalarNode { Text: Version }, ScalarNode { Text: HorizontalPodAutoscaler.KindName })
        )
            return document;
        try
        {
            if (NodeJson.DepthOf(document) > JsonBody.MaxDepth)
                throw ApiException.BadRequest(SchemaCheck.TooDeep);
            List<string> unknown = [];
            var decoded = ObjectDecoder.Decode(
                (JsonObject)NodeJson.From(document)!,
                UpstreamSchemas.Find(Version, HorizontalPodAutoscaler.KindName)!,
                unknown
            ); // a mapping, of a built-in kind
            problems.AddRange(
                unknown.Select(field => new Problem(
                    Places.Nearest(document, field),
                    Field.Below(path, field),
                    $"there is no such field in {Version}"
                ))
            );
            if (unknown.Count > 0)
                return null;
            var converted = VersionConversion.Convert(decoded, "autoscaling/v2");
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
