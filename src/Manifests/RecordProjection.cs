using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Manifests.Checking;
using Orchestrator.Manifests.Text;
using Orchestrator.Manifests.Validation;
using Orchestrator.Model;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;

namespace Orchestrator.Manifests;

/// <summary>Fits an object that is valid under a real CRD into our record of its kind. See <see cref="SourceForm"/>.</summary>
public static class RecordProjection
{
    /// <param name="document">Decoded, in any version of the CRD. The record keeps that apiVersion.</param>
    /// <param name="own">The built-in definition of the kind.</param>
    /// <returns>Also the fields that our controllers ignore without harm.</returns>
    public static (Resource Record, IReadOnlyList<string> Ignored) Of(JsonObject document, ResourceDefinition own)
    {
        List<Problem> problems = [],
            warnings = [];
        var text = JsonText.Read("", Encoding.UTF8.GetBytes(WithoutNotes(document)!.ToJsonString())); // an object stays one
        var read = new SchemaCheck(problems, warnings, own) { TakesSystemFields = true }.CheckDocument(text, "") ?? [];
        Defaults.Fill(read, own.RecordOf().Type);
        read["metadata"] = document["metadata"]?.DeepClone();
        foreach (
            var (name, value) in document.Where(each =>
                !each.Key.StartsWith('$') && !SourceForm.Parts.Contains(each.Key)
            )
        )
            read.TryAdd(name, value?.DeepClone());

        var typed = Deserialize(read);
        var unsupported = problems
            .Select(each => each.Path)
            .Concat(ObjectValidation.Check(typed, own.Namespaced).All.Select(each => each.Path))
            .Where(path => FieldPath.Covers("spec", path))
            .ToList();
        var stored = JsonNode.Parse(ModelJson.Encode(typed))!.AsObject(); // a record is an object
        var spec = stored["spec"]!.AsObject(); // each of these records has both parts
        if (typed is Gateway)
            GatewayProjection.OfGateway(spec, typed.Namespace, unsupported);
        else if (typed is HttpRoute)
            GatewayProjection.OfRoute(spec, unsupported);
        else if (typed is ClusterIssuer && unsupported.Count > 0)
            spec.Clear();
        if (unsupported.Count > 0)
            spec[SourceForm.Unsupported] = Explain(unsupported);
        foreach (
            var part in SourceForm.Parts.Where(part =>
                document[part] is JsonObject { Count: 0 }
                || !JsonNode.DeepEquals(stored[part], document[part] ?? new JsonObject())
            )
        )
            stored[part]?[SourceForm.Source] = document[part]?.DeepClone();

        var ignored = warnings.Select(each => each.Path).Where(path => !GatewayProjection.Interprets(path));
        return (Deserialize(stored), [.. ignored]);

        Resource Deserialize(JsonObject json) => (Resource)json.Deserialize(own.RecordOf())!; // it is an object
    }

    internal static string Explain(IReadOnlyList<string> paths) =>
        $"{paths[0]}: this value is not supported by the built-in controller";

    /// <summary>Without keys that would pass for the server's own notes. They stay in the source.</summary>
    static JsonNode? WithoutNotes(JsonNode? node) =>
        node switch
        {
            JsonObject fields => new JsonObject(
                fields
                    .Where(each => !each.Key.StartsWith('$'))
                    .Select(each => KeyValuePair.Create(each.Key, WithoutNotes(each.Value)))
            ),
            JsonArray items => new JsonArray([.. items.Select(WithoutNotes)]),
            _ => node?.DeepClone(),
        };
}
