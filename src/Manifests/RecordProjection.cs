using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Codec;
using Orchestrator.ApiMachinery.Records;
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
        var record = FieldTable.Of(own);
        var input = WithoutNotes(document)!.AsObject(); // an object stays one
        RemoveUnknownDefaults(input, record, crd);
        input["metadata"] = document["metadata"]?.DeepClone();
        var read = RecordReader.Read(input, record);
        var typed = read.Record;
        var unsupported = read
            .Errors.Select(each => ReadProblems.PathOf(each.Path))
            .Concat(ObjectValidation.Check(typed, own.Namespaced).All.Select(each => each.Path))
            .Where(path => FieldPath.Covers("spec", path))
            .ToList();
        var stored = JsonNode.Parse(ModelJson.Encode(typed))!.AsObject(); // a record is an object
        foreach (
            var (name, value) in document.Where(each => !each.Key.StartsWith('$') && record.Find(each.Key) is null)
        )
            stored.TryAdd(name, value?.DeepClone());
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

        var ignored = read
            .Ignored.Select(each => ReadProblems.PathOf(each))
            .Where(path => !GatewayProjection.Interprets(path));
        return ((Resource)stored.Deserialize(record.Stored)!, [.. ignored]); // it is an object
    }

    internal static string Explain(IReadOnlyList<string> paths) =>
        $"{paths[0]}: this value is not supported by the built-in controller";

    /// <summary>
    /// A newer CRD adds fields to every object by their defaults, which keep the earlier behaviour. Taking those for
    /// unsupported settings would turn the object off, and so stop the renewal of certificates.
    /// </summary>
    static void RemoveUnknownDefaults(JsonNode? node, FieldType record, StructuralSchema? schema)
    {
        if (node is JsonArray items && record.Shape == FieldShape.List)
        {
            foreach (var item in items)
                RemoveUnknownDefaults(item, record.Element, schema?.Items);
        }
        else if (node is JsonObject fields && record.Shape == FieldShape.Record && schema is not null)
        {
            foreach (var (name, value) in fields.ToList())
            {
                var field = schema.ForField(name);
                if (record.Find(name) is { } declared)
                    RemoveUnknownDefaults(value, declared.Type, field);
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
