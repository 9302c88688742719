using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.Decoding;

public sealed partial class ObjectDecoder
{
    /// <summary>Parses and decodes in one pass, with the result of <see cref="JsonBody.Parse"/> and then <see cref="Decode"/>.</summary>
    /// <returns>
    /// Null if there is anything to tell the client, such as an unknown field or a wrong type. Those messages are in
    /// document order and quote the input, so they need the parsed body.
    /// </returns>
    public static JsonObject? TryRead(ReadOnlySpan<byte> json, Schema schema)
    {
        var reader = new Utf8JsonReader(json, new() { MaxDepth = JsonBody.MaxDepth });
        var irregular = new ReportedPaths();
        try
        {
            if (schema.Structural is not null || !reader.Read() || reader.TokenType != JsonTokenType.StartObject)
                return null;
            var decoded = new ObjectDecoder(new FieldPathStack(), irregular).Read(ref reader, schema, irregular);
            return irregular.All.Count > 0 || reader.Read() ? null : decoded?.AsObject();
        }
        catch (Exception error) when (error is JsonException or ApiException)
        {
            return null;
        }
    }

    JsonNode? Read(ref Utf8JsonReader reader, Schema schema, ReportedPaths irregular) =>
        (schema.Type, reader.TokenType) switch
        {
            (_, JsonTokenType.Null) => null,
            (SchemaType.Text, JsonTokenType.String) => JsonBody.ReadString(reader.ValueSpan),
            (SchemaType.Struct, JsonTokenType.StartObject) when !schema.PreservesUnknownFields => ReadStruct(
                ref reader,
                schema,
                irregular
            ),
            (SchemaType.Array, JsonTokenType.StartArray) => ReadArray(ref reader, schema.Items!, irregular), // a list has them
            _ => DecodeValue(JsonBody.ReadValue(ref reader, _path, irregular)!, schema), // it is not null
        };

    JsonObject ReadStruct(ref Utf8JsonReader reader, Schema schema, ReportedPaths irregular)
    {
        var (layout, start) = (schema.Layout, ReserveSlots(schema));
        Span<bool> isRead = stackalloc bool[layout.Fields.Length];
        while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
        {
            var position = reader.ValueIsEscaped
                ? layout.PositionOf(JsonBody.ReadString(reader.ValueSpan))
                : layout.PositionOf(reader.ValueSpan);
            var name = position < 0 ? JsonBody.ReadString(reader.ValueSpan) : layout.Fields[position].Name;
            _path.Push(name);
            reader.Read();
            if (position < 0 || isRead[position])
            {
                irregular.Add(_path);
                reader.Skip();
            }
            else
            {
                isRead[position] = true;
                var field = layout.Fields[position];
                var value = Read(ref reader, field.Schema, irregular); // may replace _slots
                // An empty list resets them, whereas absent ones stay.
                if (name == "managedFields" && value is JsonArray { Count: 0 })
                    irregular.Add(_path);
                _slots[start + position] = UnlessOmitted(value, field);
            }

            _path.Pop();
        }

        return TakeSlots(start, schema);
    }

    JsonArray ReadArray(ref Utf8JsonReader reader, Schema items, ReportedPaths irregular)
    {
        var output = new JsonArray();
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            _path.Push(output.Count);
            output.Add(
                reader.TokenType == JsonTokenType.Null ? DecodeElement(null, items) : Read(ref reader, items, irregular)
            );
            _path.Pop();
        }

        return output;
    }
}
