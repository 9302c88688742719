using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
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
    /// <param name="crd">The schema of the document's version; null once the CRD is deleted.</param>
    /// <returns>Also the fields that our controllers ignore without harm.</returns>
    public static (Resource Record, IReadOnlyList<string> Ignored) Of(
        JsonObject document,
        ResourceDefinition own,
        StructuralSchema? crd
    )
    {
        List<Problem> problems = [],
            warnings = [];
        var input = WithoutNotes(document)!; // an object stays one
        RemoveUnknownDefaults(input, own.RecordOf(), crd);
        var text = JsonText.Read("", Encoding.UTF8.GetBytes(input.ToJsonString()));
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
            GatewayProjection.OfGateway(spec, unsupported);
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

    /// <summary>
    /// A newer CRD adds fields to every object by their defaults, which keep the earlier behaviour. Taking those for
    /// unsupported settings would turn the object off, and so stop the renewal of certificates.
    /// </summary>
    static void RemoveUnknownDefaults(JsonNode? node, JsonTypeInfo record, StructuralSchema? schema)
    {
        if (node is JsonArray items && record.ElementType is { } element)
        {
            foreach (var item in items)
                RemoveUnknownDefaults(item, Field.SchemaOf(element), schema?.Items);
        }
        else if (node is JsonObject fields && record.Kind == JsonTypeInfoKind.Object && schema is not null)
        {
            foreach (var (name, value) in fields.ToList())
            {
                var field = schema.ForField(name);
                if (Field.Find(record, name) is { } property)
                    RemoveUnknownDefaults(value, Field.SchemaOf(Field.TypeOf(property)), field);
                else if (field?.Default is { } standard && JsonNode.DeepEquals(standard, value))
                    fields.Remove(name);
            }
        }
    }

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
