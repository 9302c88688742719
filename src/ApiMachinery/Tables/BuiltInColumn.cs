using System.Text.Json.Nodes;

namespace Orchestrator.ApiMachinery.Tables;

/// <summary>A column of upstream's table of a built-in kind.</summary>
/// <param name="Cell">Reads the object in its storage version.</param>
/// <param name="Type">As upstream declares it, which is not always the type of the cells.</param>
public sealed record BuiltInColumn(string Name, Func<TableSource, JsonNode?> Cell, string Type = "string")
{
    public string Format { get; init; } = "";

    public bool IsWide { get; init; }

    /// <summary>False if the record suffices. Objects are converted only for tables with a column that reads JSON.</summary>
    public bool ReadsJson { get; init; } = true;

    public static IReadOnlyList<BuiltInColumn> Of(string kind) =>
        WorkloadTables.Of(kind)
        ?? NetworkTables.Of(kind)
        ?? StorageTables.Of(kind)
        ?? ClusterTables.Of(kind)
        ?? [Columns.Name, new("Created At", row => row["metadata.creationTimestamp"], "date")];

    public JsonObject ToDefinition() =>
        new()
        {
            ["name"] = Name,
            ["type"] = Type,
            ["format"] = Format,
            ["description"] = "",
            ["priority"] = IsWide ? 1 : 0,
        };
}
