using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Defaulting;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Meta;

namespace Orchestrator.ApiMachinery.Codec;

/// <summary>
/// Streams a record as upstream's JSON: in Go's order and spelling, with upstream's defaults, and without the fields
/// that only this control plane has.
/// </summary>
public static class RecordWriter
{
    /// <summary>Of all JSON that clients get, also inside protobuf: some compare its bytes.</summary>
    public static JsonWriterOptions Options { get; } = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>The object before its defaults, for the caller to add to and then write.</summary>
    /// <param name="schema">Of the built-in version that it is stored in.</param>
    public static TypedObject Open(Resource resource, Schema schema) =>
        schema.PreservesUnknownFields
            ? new TreeObject(ObjectDecoder.Decode(StoredJson.Of(resource), schema), schema)
            : RecordView.Of(resource, FieldTable.Of(resource.GetType(), schema), schema, ObjectDecoder.ForStored());

    /// <summary>The same for the metadata of a custom resource.</summary>
    public static TypedObject Open(ObjectMeta metadata)
    {
        var schema = UpstreamSchemas.ObjectMeta;
        return RecordView.Of(metadata, FieldTable.Of(typeof(ObjectMeta), schema), schema, ObjectDecoder.ForStored());
    }

    public static void Write(Utf8JsonWriter writer, TypedObject opened) =>
        WriteValue(writer, opened, UpstreamDefaults.PlanOf(opened.Schema));

    /// <summary>Only the value of <c>metadata</c>, whose labels some kinds default from their spec.</summary>
    public static TypedObject MetadataOf(TypedObject opened)
    {
        UpstreamDefaults.PlanOf(opened.Schema).ApplyOwn(opened);
        return opened.Ensure("metadata");
    }

    /// <summary>As a tree, for patches, field ownership and webhooks. Its nodes are made as they are visited.</summary>
    /// <param name="unneeded">Top-level fields that may be left out.</param>
    public static JsonObject ToJson(TypedObject opened, params ReadOnlySpan<string> unneeded)
    {
        var plan = UpstreamDefaults.PlanOf(opened.Schema);
        if (opened is TreeObject tree)
        {
            plan.Apply(tree.Json);
            return tree.Json;
        }

        using var scratch = new Scratch(default);
        WriteRecord(scratch.Writer, (RecordView)opened, plan, unneeded);
        return JsonNode.Parse(scratch.Written)!.AsObject(); // an object was written
    }

    static void WriteRecord(
        Utf8JsonWriter writer,
        RecordView view,
        UpstreamDefaults.Plan? plan,
        ReadOnlySpan<string> except
    )
    {
        plan?.ApplyOwn(view);
        var (layout, values) = (view.Schema.Layout, view.Values);
        writer.WriteStartObject();
        for (var i = 0; i < values.Length; i++)
        {
            if ((values[i] is null && !layout.IsAlwaysWritten[i]) || except.Contains(layout.Fields[i].Name))
                continue;
            writer.WritePropertyName(layout.EncodedNames[i]);
            WriteValue(writer, values[i], plan?.Children[i]);
        }

        writer.WriteEndObject();
    }

    static void WriteValue(Utf8JsonWriter writer, object? value, UpstreamDefaults.Plan? plan)
    {
        switch (value)
        {
            case null:
                writer.WriteNullValue();
                break;
            case string text:
                writer.WriteStringValue(text);
                break;
            case RecordView view:
                WriteRecord(writer, view, plan, []);
                break;
            case TreeObject tree:
                plan?.Apply(tree.Json);
                tree.Json.WriteTo(writer);
                break;
            case List<TypedObject> elements:
                writer.WriteStartArray();
                foreach (var element in elements)
                    WriteValue(writer, element, plan);
                writer.WriteEndArray();
                break;
            default:
                ((JsonNode)value).WriteTo(writer);
                break;
        }
    }
}
