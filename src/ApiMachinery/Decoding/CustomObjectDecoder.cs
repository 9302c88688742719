using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Schemas;

namespace Orchestrator.ApiMachinery.Decoding;

/// <summary>Prunes a custom resource to its schema. A value of the wrong type is kept, for validation to reject.</summary>
public sealed class CustomObjectDecoder
{
    readonly FieldPathStack _path = new();
    readonly ReportedPaths? _unknown;

    CustomObjectDecoder(ReportedPaths? unknown) => _unknown = unknown;

    /// <summary>Returns a new tree with sorted keys.</summary>
    /// <param name="unknownFields">Null for a stored object, which stays readable if its schema now finds an embedded resource malformed.</param>
    /// <exception cref="ApiException">400: malformed metadata, a number out of range, or too deep a nesting.</exception>
    public static JsonNode? Decode(JsonNode? input, StructuralSchema schema, ICollection<string>? unknownFields)
    {
        var decoder = new CustomObjectDecoder(unknownFields is null ? null : new ReportedPaths());
        var decoded = decoder.DecodeValue(input, schema, keepsUnknown: false);
        decoder._unknown?.All.ForEach(path => unknownFields?.Add(path));
        return decoded;
    }

    JsonNode? DecodeValue(JsonNode? node, StructuralSchema? schema, bool keepsUnknown)
    {
        if (node is null or JsonValue)
            return node?.GetValueKind() == JsonValueKind.Number ? DecodeNumber(node) : node?.DeepClone();
        if (_path.Depth >= JsonBody.MaxDepth)
            throw ApiException.BadRequest(JsonBody.TooDeep);
        keepsUnknown |= schema?.PreservesUnknownFields == true;
        if (node is JsonObject fields)
            return DecodeObject(fields, schema, keepsUnknown);
        var output = new JsonArray();
        foreach (var item in node.AsArray())
        {
            _path.Push(output.Count);
            output.Add(DecodeValue(item, schema?.Items, keepsUnknown));
            _path.Pop();
        }

        return output;
    }

    JsonObject DecodeObject(JsonObject input, StructuralSchema? schema, bool keepsUnknown)
    {
        var output = new JsonObject();
        foreach (var (name, value) in input.OrderBy(each => each.Key, StringComparer.Ordinal))
        {
            _path.Push(name);
            if (schema is { IsResource: true } && name is "apiVersion" or "kind" or "metadata")
            {
                if (_unknown is null && !schema.IsRoot)
                    output[name] = DecodeValue(value, null, keepsUnknown: true);
                else if (value is not null)
                    output[name] =
                        name == "metadata" ? DecodeMetadata(value) : value.AsString() ?? throw Expected("a string");
            }
            else if (schema?.ForField(name) is { } field)
            {
                if (value is not null || field.IsNullable || field.Default is not null)
                    output[name] = DecodeValue(value, field, keepsUnknown: false);
            }
            else if (keepsUnknown || schema?.Json["additionalProperties"] is not null)
                output[name] = DecodeValue(value, null, keepsUnknown);
            else
                _unknown?.Add(_path);
            _path.Pop();
        }

        return output;
    }

    JsonObject DecodeMetadata(JsonNode value) =>
        ObjectDecoder.DecodeAt(_path, value, UpstreamSchemas.ObjectMeta, _unknown);

    // Go writes 2.0 as 2, which is then an integer.
    JsonValue DecodeNumber(JsonNode node)
    {
        if (JsonScalars.AsInteger(node) is { } integer)
            return JsonScalars.Integer(integer);
        var number = JsonScalars.AsNumber(node) ?? throw Expected("a 64-bit number");
        return double.IsInteger(number) && Math.Abs(number) < long.MaxValue
            ? JsonScalars.Integer((long)number)
            : JsonScalars.Number(number);
    }

    ApiException Expected(string what) => ApiException.BadRequest($"{_path}: expected {what}");
}
