using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Tables;

namespace Orchestrator.ApiMachinery.Tables;

/// <summary>An object, or a part of one, that cells are read from by dotted paths. Absent values are Go's zero values.</summary>
public readonly record struct TableSource(Resource Record, JsonNode? Json, DateTimeOffset Now)
{
    internal string this[string path] => At(path).Json?.ToString() ?? "";

    internal TableSource At(string path) => this with { Json = path.Split('.').Aggregate(Json, LenientJson.Child) };

    internal bool Has(string path) => At(path).Json is not null;

    internal bool IsTrue(string path) => this[path] == "true";

    internal long Number(string path) =>
        long.TryParse(this[path], CultureInfo.InvariantCulture, out var number) ? number : 0;

    internal DateTimeOffset? Time(string path) =>
        DateTimeOffset.TryParse(this[path], CultureInfo.InvariantCulture, out var time) ? time : null;

    /// <summary>Of the first time that is set.</summary>
    internal string Age(params string[] paths) =>
        paths.Select(Time).FirstOrDefault(each => each is not null) is { } time
            ? Durations.Text(Now - time)
            : "<unknown>";

    internal List<TableSource> Items(string path)
    {
        var parent = this;
        return [.. (At(path).Json as JsonArray ?? []).Select(each => parent with { Json = each })];
    }

    internal IEnumerable<string> Strings(string path) => Items(path).Select(each => $"{each.Json}");

    internal IEnumerable<string> Each(string path, string field) => Items(path).Select(each => each[field]);

    /// <summary>The entries of a map, sorted by key.</summary>
    internal IEnumerable<(string Key, string Value)> Entries(string path) =>
        (At(path).Json as JsonObject ?? [])
            .Select(each => (each.Key, $"{each.Value}"))
            .OrderBy(each => each.Key, StringComparer.Ordinal);

    internal TableSource Condition(string type) => Items("status.conditions").Find(each => each["type"] == type);

    internal bool Holds(string condition) => Condition(condition)["status"] == "True";
}
