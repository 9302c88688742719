using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.JsonPaths;
using Orchestrator.ApiMachinery.Patching;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Tables;

namespace Orchestrator.ApiMachinery.CustomResources;

/// <summary>A column of the table of a custom kind.</summary>
public sealed class PrinterColumn(JsonObject json)
{
    public string Name => json.StringIn("name");

    public int Priority => (int)(json["priority"].AsDouble() ?? 0);

    string Type => json.StringIn("type");

    IReadOnlyList<PathStep> Steps => field ??= JsonPathParser.Parse(json.StringIn("jsonPath"));

    /// <summary>The name, then the version's own columns or else the age.</summary>
    public static IReadOnlyList<PrinterColumn> Of(CustomVersion version) =>
        [
            new(
                new()
                {
                    ["name"] = "Name",
                    ["type"] = "string",
                    ["format"] = "name",
                    ["jsonPath"] = ".metadata.name",
                }
            ),
            .. version
                .Json.ObjectsIn("additionalPrinterColumns")
                .DefaultIfEmpty(
                    new()
                    {
                        ["name"] = "Age",
                        ["type"] = "date",
                        ["jsonPath"] = ".metadata.creationTimestamp",
                    }
                )
                .Select(each => new PrinterColumn(each)),
        ];

    public JsonObject ToDefinition() =>
        new()
        {
            ["name"] = Name,
            ["type"] = Type,
            ["format"] = json.StringIn("format"),
            ["description"] = json.StringIn("description"),
            ["priority"] = Priority,
        };

    /// <summary>Null if the object has no value of the column's type there.</summary>
    public JsonNode? Cell(JsonObject document, DateTimeOffset now) =>
        (Type, Find(document)) switch
        {
            ("string", { } value) => value.AsString() ?? JsonValues.Canonical(value),
            ("integer", var value) when value.AsDouble() is { } number => double.IsInteger(number)
                ? value?.DeepClone()
                : (long)number,
            ("number", { } value) when value.AsDouble() is not null => value.DeepClone(),
            ("boolean", { } value) when value.GetValueKind() is JsonValueKind.True or JsonValueKind.False =>
                value.DeepClone(),
            ("date", var value) when value.AsString() is { } text => Age(text, now),
            _ => null,
        };

    static string Age(string text, DateTimeOffset now) =>
        DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
        && time < now.AddSeconds(2)
            ? Durations.Text(now - time)
            : "<invalid>";

    JsonNode? Find(JsonObject document)
    {
        try
        {
            return PathStep.Evaluate(Steps, [document]) is [var first, ..] ? first : null;
        }
        catch (ApiException)
        {
            return null; // the path does not fit this object, as with an index into an empty list
        }
    }
}
