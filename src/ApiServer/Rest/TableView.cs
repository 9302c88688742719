using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.CustomResources;
using Orchestrator.ApiMachinery.Tables;
using Orchestrator.ApiServer.Documents;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;

namespace Orchestrator.ApiServer.Rest;

/// <summary>The table of a kind: its CRD's columns, upstream's, or else ours.</summary>
sealed class TableView(ObjectCodec codec)
{
    readonly IReadOnlyList<PrinterColumn>? _custom = codec.Served.Custom is { } custom
        ? PrinterColumn.Of(custom)
        : null;
    readonly IReadOnlyList<BuiltInColumn>? _builtIn = codec.Served.IsBuiltIn
        ? BuiltInColumn.Of(codec.Served.Kind)
        : null;

    IReadOnlyList<Column> Own => field ??= Table.Of(codec.Served);

    public JsonArray Definitions() =>
        new([
            .. _custom?.Select(each => each.ToDefinition())
                ?? _builtIn?.Select(each => each.ToDefinition())
                ?? Own.Select(DefinitionOf),
        ]);

    public bool ReadsJson => _builtIn?.Any(each => each.ReadsJson) ?? _custom is not null;

    /// <summary>Writes the cells and conditions of a row.</summary>
    /// <param name="document">The resource as the codec presents it; null unless <see cref="ReadsJson"/>.</param>
    public void WriteCells(Utf8JsonWriter writer, Resource resource, JsonObject? document, DateTimeOffset now)
    {
        var source = new TableSource(
            resource,
            _builtIn is null || document is null ? null : codec.ToStorageVersion(document),
            now
        );
        var cells = _custom?.Select(each => each.Cell(document!, now)) // these read JSON
            ?? _builtIn?.Select(each => each.Cell(source))
            ?? Own.Select(each => (JsonNode?)each.Cell(resource, now));
        writer.WriteStartArray("cells"u8);
        foreach (var cell in cells)
        {
            if (cell is null)
                writer.WriteNullValue();
            else
                cell.WriteTo(writer);
        }

        writer.WriteEndArray();
        if (resource is Pod pod && PodTable.RowConditions(pod) is { } conditions)
        {
            writer.WritePropertyName("conditions"u8);
            conditions.WriteTo(writer);
        }
    }

    static JsonObject DefinitionOf(Column column) =>
        new()
        {
            ["name"] = CultureInfo.InvariantCulture.TextInfo.ToTitleCase(column.Name.ToLowerInvariant()),
            ["type"] = "string",
            ["format"] = column.Name == "NAME" ? "name" : "",
            ["description"] = "",
            ["priority"] = column.Wide ? 1 : 0,
        };
}
