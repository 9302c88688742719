using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.Decoding;

/// <summary>Converts an <c>application/vnd.kubernetes.protobuf</c> body to JSON.</summary>
public static class ProtobufDecoder
{
    static ReadOnlySpan<byte> Magic => "k8s\0"u8;

    /// <returns>The object with its apiVersion and kind, as <see cref="ObjectDecoder"/> returns it.</returns>
    /// <exception cref="ApiException">400: malformed, or not of a built-in kind.</exception>
    public static JsonObject Decode(ReadOnlySpan<byte> body)
    {
        if (!body.StartsWith(Magic))
            throw ProtobufReader.Malformed("the body does not start with the Kubernetes prefix");

        var (apiVersion, kind) = ("", "");
        scoped ReadOnlySpan<byte> message = [];
        for (var envelope = new ProtobufReader(body[Magic.Length..]); envelope.MoveNext(); )
        {
            if (envelope.Number == 1)
                (apiVersion, kind) = (TextField(envelope.Bytes, 1) ?? "", TextField(envelope.Bytes, 2) ?? "");
            else if (envelope.Number == 2)
                message = envelope.Bytes;
        }

        var schema = UpstreamSchemas.Find(apiVersion, kind)
            ?? throw ApiException.BadRequest(
                $"no kind \"{kind}\" is registered for version \"{apiVersion}\" in protobuf"
            );
        var decoded = new JsonObject { ["kind"] = kind, ["apiVersion"] = apiVersion };
        ReadStruct(message, schema, decoded, depth: 0);
        return ObjectDecoder.Decode(decoded, schema);
    }

    /// <param name="inline">The path of the inline struct that the message is, whose fields belong to the same object.</param>
    static JsonObject ReadStruct(
        ReadOnlySpan<byte> message,
        Schema schema,
        JsonObject output,
        int depth,
        long inline = 0
    )
    {
        if (depth >= JsonBody.MaxDepth)
            throw ApiException.BadRequest(JsonBody.TooDeep);

        for (var reader = new ProtobufReader(message); reader.MoveNext(); )
        {
            if (!schema.Layout.TryFindProtobufField(inline, reader.Number, out var path, out var field))
                continue; // from a newer client
            if (field is null)
                ReadStruct(reader.Bytes, schema, output, depth, path);
            else if (
                Read(reader, field.Schema, output[field.Name], depth + 1) is var value
                && value != output[field.Name]
            )
                output[field.Name] = value;
        }

        return output;
    }

    /// <param name="earlier">The value of earlier occurrences of the field, which lists, maps and structs add to.</param>
    static JsonNode? Read(in ProtobufReader field, Schema schema, JsonNode? earlier, int depth) =>
        schema.Type switch
        {
            SchemaType.Struct => ReadStruct(field.Bytes, schema, earlier as JsonObject ?? [], depth),
            SchemaType.Map => ReadMapEntry(field.Bytes, schema.Items!, earlier as JsonObject ?? [], depth),
            SchemaType.Array => ReadElements(field, schema.Items!, earlier as JsonArray ?? [], depth),
            SchemaType.Text => field.Text,
            SchemaType.Bytes => Convert.ToBase64String(field.Bytes),
            SchemaType.Boolean => JsonValue.Create(field.Integer != 0),
            SchemaType.Integer32 => JsonValue.Create((int)field.Integer),
            SchemaType.Integer64 => JsonValue.Create(field.Integer),
            SchemaType.Number => double.IsFinite(field.Double)
                ? JsonValue.Create(field.Double)
                : throw ProtobufReader.Malformed("a number is not finite"),
            SchemaType.Quantity => TextField(field.Bytes, 1) ?? "0",
            SchemaType.IntOrString => IntegerField(field.Bytes, 1) switch
            {
                0 => JsonValue.Create((int)IntegerField(field.Bytes, 2)),
                1 => JsonValue.Create(TextField(field.Bytes, 3) ?? ""),
                _ => throw ProtobufReader.Malformed("an IntOrString is neither"),
            },
            SchemaType.Time or SchemaType.MicroTime => ReadTime(field.Bytes, schema.Type == SchemaType.MicroTime),
            SchemaType.Any when schema.Alternatives.Count > 0 => ReadUnion(field.Bytes, schema, depth),
            SchemaType.Any => ReadRawJson(field.Bytes),
        };

    static JsonArray ReadElements(in ProtobufReader field, Schema items, JsonArray output, int depth)
    {
        var isVarint = items.Type is SchemaType.Integer32 or SchemaType.Integer64 or SchemaType.Boolean;
        if (!isVarint || field.WireType != WireType.LengthDelimited)
        {
            output.Add(Read(field, items, null, depth + 1));
            return output;
        }

        for (var packed = new ProtobufReader(field.Bytes); !packed.IsAtEnd; )
        {
            packed.ReadValue(WireType.Varint);
            output.Add(Read(packed, items, null, depth + 1));
        }

        return output;
    }

    static JsonObject ReadMapEntry(ReadOnlySpan<byte> entry, Schema values, JsonObject output, int depth)
    {
        JsonNode? value = null;
        for (var reader = new ProtobufReader(entry); reader.MoveNext(); )
        {
            if (reader.Number == 2)
                value =
                    values.Type == SchemaType.Array
                        ? ReadWrappedList(reader.Bytes, values, depth + 1)
                        : Read(reader, values, null, depth + 1);
        }

        output[TextField(entry, 1) ?? ""] = value;
        return output;
    }

    /// <summary>A protobuf map cannot hold lists, so each is field 1 of a message.</summary>
    static JsonNode? ReadWrappedList(ReadOnlySpan<byte> message, Schema list, int depth)
    {
        JsonNode? value = null;
        for (var reader = new ProtobufReader(message); reader.MoveNext(); )
            if (reader.Number == 1)
                value = Read(reader, list, value, depth);
        return value;
    }

    /// <summary>The second alternative wins if both are present: a schema comes with <c>allows: true</c>.</summary>
    static JsonNode? ReadUnion(ReadOnlySpan<byte> message, Schema schema, int depth)
    {
        var values = new JsonNode?[schema.Alternatives.Count];
        for (var reader = new ProtobufReader(message); reader.MoveNext(); )
            if (reader.Number - 1 is var index && index < values.Length)
                values[index] = Read(reader, schema.Alternatives[index], values[index], depth);
        return values.LastOrDefault(each => each is not null);
    }

    static JsonNode? ReadRawJson(ReadOnlySpan<byte> message)
    {
        for (var reader = new ProtobufReader(message); reader.MoveNext(); )
            if (reader.Number == 1 && !reader.Bytes.IsEmpty)
                return JsonBody.Parse(reader.Bytes, out _);
        return null;
    }

    static string? ReadTime(ReadOnlySpan<byte> message, bool micro)
    {
        if (message.IsEmpty)
            return null;
        return Timestamps.TryFormatUnixTime(
            IntegerField(message, 1),
            (int)IntegerField(message, 2),
            micro,
            out var text
        )
            ? text
            : throw ProtobufReader.Malformed("a time is out of range");
    }

    static string? TextField(ReadOnlySpan<byte> message, int number)
    {
        string? text = null;
        for (var reader = new ProtobufReader(message); reader.MoveNext(); )
            if (reader.Number == number)
                text = reader.Text;
        return text;
    }

    static long IntegerField(ReadOnlySpan<byte> message, int number)
    {
        var value = 0L;
        for (var reader = new ProtobufReader(message); reader.MoveNext(); )
            if (reader.Number == number)
                value = reader.Integer;
        return value;
    }
}
