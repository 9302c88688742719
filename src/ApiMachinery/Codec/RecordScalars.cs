using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Orchestrator.ApiMachinery.Records;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Values;

namespace Orchestrator.ApiMachinery.Codec;

/// <summary>The values that a record's field can hold, in their stored spelling.</summary>
public static class RecordScalars
{
    /// <summary>Null if the node is not of the type. Objects and arrays are returned as they are.</summary>
    public static JsonNode? Fit(JsonNode? node, FieldType type) =>
        (type.Shape, node?.GetValueKind()) switch
        {

            (FieldShape.Json, _)
            or
            (FieldShape.Record or FieldShape.Map, JsonValueKind.Object)
            or
            (FieldShape.List, JsonValueKind.Array)
            or
            (FieldShape.Text or FieldShape.IntOrString, JsonValueKind.String)
            or (FieldShape.Boolean, JsonValueKind.True or JsonValueKind.False) => node,
            (FieldShape.Integer32 or FieldShape.IntOrString, JsonValueKind.Number)
                when WholeNumber(node) is >= int.MinValue and <= int.MaxValue and { } number => number,
            (FieldShape.Integer64, JsonValueKind.Number) => WholeNumber(node),
            (FieldShape.Enumeration, JsonValueKind.String) when type.EnumNames.Contains(JsonScalars.AsText(node)) =>
                node,
            (FieldShape.Quantity, JsonValueKind.String) => Amount(JsonScalars.AsText(node)?.Trim()),
            (FieldShape.Quantity, JsonValueKind.Number) => Amount(
                WholeNumber(node)?.ToString(CultureInfo.InvariantCulture) ?? node?.ToJsonString()
            ),
            (FieldShape.Time, JsonValueKind.String) => Time(JsonScalars.AsText(node)),
            _ => null,
        };

    /// <summary>What Go decodes a null in a list or a map as; null for a type in which it is an error here.</summary>
    public static JsonNode? InPlaceOfNull(FieldType type) =>
        type.Shape is FieldShape.Record or FieldShape.List or FieldShape.Text or FieldShape.Quantity
            ? Zero(type)
            : null;

    internal static JsonNode Zero(FieldType type) =>
        type.Shape switch
        {
            FieldShape.Record or FieldShape.Map => new JsonObject(),
            FieldShape.List => new JsonArray(),
            FieldShape.Text or FieldShape.Json => "",
            FieldShape.Boolean => false,
            FieldShape.Integer32 or FieldShape.Integer64 or FieldShape.IntOrString => 0,
            FieldShape.Quantity => "0",
            FieldShape.Time => "1970-01-01T00:00:00Z",
            FieldShape.Enumeration => type.EnumNames[0],
        };

    /// <summary>Also of a float without a fraction, such as Helm's <c>1e+06</c>.</summary>
    internal static long? WholeNumber(JsonNode? node) =>
        JsonScalars.AsInteger(node)
        ?? (
            node.AsDouble() is > long.MinValue and < long.MaxValue and { } real && double.IsInteger(real)
                ? (long)real
                : null
        );

    static string? Amount(string? text) => Quantity.TryParse(text, out var quantity) ? quantity.ToString() : null;

    static string? Time(string? text) =>
        DateTimeOffset.TryParse(
            text,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal,
            out var time
        )
            ? time.ToString("yyyy-MM-dd'T'HH:mm:ss.FFFFFF'Z'", CultureInfo.InvariantCulture)
            : null;
}
