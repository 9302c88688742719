using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Defaulting;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.Codec;

/// <summary>Writes what <see cref="RecordWriter"/> writes, as upstream's protobuf message.</summary>
public sealed class ProtobufWriter
{
    readonly ProtobufBuffer _output = new(4096);

    ProtobufWriter() { }

    /// <summary>With upstream's defaults.</summary>
    public static byte[] Encode(TypedObject opened)
    {
        var writer = new ProtobufWriter();
        writer.WriteFields(opened, UpstreamDefaults.PlanOf(opened.Schema));
        return writer._output.Written.ToArray();
    }

    /// <summary>As it is. A field that the schema lacks is left out.</summary>
    public static byte[] Encode(JsonObject json, Schema schema)
    {
        var writer = new ProtobufWriter();
        writer.WriteFields(json, schema);
        return writer._output.Written.ToArray();
    }

    void WriteFields(TypedObject opened, UpstreamDefaults.Plan? plan)
    {
        if (opened is TreeObject tree)
        {
            plan?.Apply(tree.Json);
            WriteFields(tree.Json, tree.Schema);
            return;
        }

        plan?.ApplyOwn(opened);
        var (fields, values) = (opened.Schema.Layout.Fields, ((RecordView)opened).Values);
        for (var i = 0; i < values.Length; i++)
            WriteField(fields[i], 0, values[i], plan?.Children[i]);
    }

    void WriteFields(JsonObject json, Schema schema)
    {
        for (var i = 0; i < json.Count; i++)
        {
            var (name, value) = json.GetAt(i);
            if (schema.Fields.TryGetValue(name, out var field))
                WriteField(field, 0, value, null);
        }
    }

    /// <summary>Each field of an inline struct gets a message of its own, and decoders merge those.</summary>
    /// <param name="depth">In the field's path of numbers.</param>
    void WriteField(SchemaField field, int depth, object? value, UpstreamDefaults.Plan? plan)
    {
        if (value is null || field.ProtobufPath.Count == 0)
            return;
        var number = field.ProtobufPath[depth];
        if (depth == field.ProtobufPath.Count - 1)
        {
            WriteValue(number, field.Schema, value, plan);
            return;
        }

        var inline = _output.Begin(number);
        WriteField(field, depth + 1, value, plan);
        _output.End(inline);
    }

    void WriteValue(int number, Schema schema, object value, UpstreamDefaults.Plan? plan)
    {
        switch (value)
        {
            case string text:
                _output.Text(number, text);
                break;
            case TypedObject opened:
                var message = _output.Begin(number);
                WriteFields(opened, plan);
                _output.End(message);
                break;
            case List<TypedObject> elements:
                foreach (var element in elements)
                    WriteValue(number, element.Schema, element, plan);
                break;
            default:
                WriteNode(number, schema, (JsonNode)value);
                break;
        }
    }

    /// <param name="node">Null only in a list or a map, where it stands for Go's zero value.</param>
    void WriteNode(int number, Schema schema, JsonNode? node)
    {
        switch (schema.Type)
        {
            case SchemaType.Text:
                _output.Text(number, JsonScalars.AsText(node) ?? "");
                break;
            case SchemaType.Bytes:
                _output.Bytes(number, Convert.FromBase64String(JsonScalars.AsText(node) ?? ""));
                break;
            case SchemaType.Boolean:
                _output.Integer(number, node?.GetValueKind() == JsonValueKind.True ? 1 : 0);
                break;
            case SchemaType.Integer32 or SchemaType.Integer64:
                _output.Integer(number, JsonScalars.AsInteger(node) ?? 0);
                break;
            case SchemaType.Number:
                _output.Double(number, node.AsDouble() ?? 0);
                break;
            case SchemaType.Array when node is JsonArray items && schema.Items is { } element:
                for (var i = 0; i < items.Count; i++)
                    WriteNode(number, element, items[i]);
                break;
            case SchemaType.Map when node is JsonObject entries && schema.Items is { } values:
                for (var i = 0; i < entries.Count; i++)
                    WriteEntry(number, values, entries.GetAt(i));
                break;
            case not (SchemaType.Array or SchemaType.Map):
                var message = _output.Begin(number);
                if (node is not null)
                    WriteMessage(schema, node);
                _output.End(message);
                break;
        }
    }

    void WriteEntry(int number, Schema values, KeyValuePair<string, JsonNode?> entry)
    {
        var message = _output.Begin(number);
        _output.Text(1, entry.Key);
        if (values.Type == SchemaType.Array) // a protobuf map cannot hold lists
        {
            var wrapper = _output.Begin(2);
            WriteNode(1, values, entry.Value);
            _output.End(wrapper);
        }
        else
            WriteNode(2, values, entry.Value);
        _output.End(message);
    }

    void WriteMessage(Schema schema, JsonNode node)
    {
        switch (schema.Type)
        {
            case SchemaType.Struct:
                WriteFields(node.AsObject(), schema);
                break;
            case SchemaType.Quantity:
                _output.Text(1, JsonScalars.AsText(node) ?? node.ToJsonString());
                break;
            case SchemaType.IntOrString when JsonScalars.AsText(node) is { } text:
                _output.Integer(1, 1);
                _output.Text(3, text);
                break;
            case SchemaType.IntOrString:
                _output.Integer(1, 0);
                _output.Integer(2, JsonScalars.AsInteger(node) ?? 0);
                break;
            case SchemaType.Time or SchemaType.MicroTime:
                var (seconds, nanoseconds) = Timestamps.ToUnixTime(JsonScalars.AsText(node) ?? "");
                _output.Integer(1, seconds);
                _output.Integer(2, schema.Type == SchemaType.MicroTime ? nanoseconds : 0);
                break;
            case SchemaType.Any when schema.Alternatives.Count > 0:
                WriteUnion(schema.Alternatives, node);
                break;
            default:
                WriteRawJson(node);
                break;
        }
    }

    void WriteUnion(IReadOnlyList<Schema> alternatives, JsonNode node)
    {
        var type = node switch
        {
            JsonObject => SchemaType.Struct,
            JsonArray => SchemaType.Array,
            _ => SchemaType.Boolean,
        };
        for (var i = 0; i < alternatives.Count; i++)
        {
            if (alternatives[i].Type == type)
                WriteNode(i + 1, alternatives[i], node);
            else if (alternatives[i].Type == SchemaType.Boolean)
                _output.Integer(i + 1, 1); // Go sets `allows` beside a schema
        }
    }

    void WriteRawJson(JsonNode node)
    {
        var raw = _output.Begin(1);
        using (var writer = new Utf8JsonWriter(_output, RecordWriter.Options))
            node.WriteTo(writer);
        _output.End(raw);
    }
}
