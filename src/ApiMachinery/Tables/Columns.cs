using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Tables;

namespace Orchestrator.ApiMachinery.Tables;

/// <summary>The columns and cell formats that many kinds share.</summary>
static class Columns
{
    public const string None = "<none>";
    public const string Unset = "<unset>";
    public const string Unknown = "<unknown>";

    public static readonly BuiltInColumn Name = FromRecord<Resource>("Name", (record, _) => record.Name) with
    {
        Format = "name",
    };
    public static readonly BuiltInColumn Age = FromRecord<Resource>("Age", (record, now) =>
        record.Metadata.CreationTimestamp is { } created ? Durations.Text(now - created) : Unknown
    );

    public static BuiltInColumn FromRecord<T>(string name, Func<T, DateTimeOffset, JsonNode?> cell)
        where T : Resource => new(name, row => cell((T)row.Record, row.Now)) { ReadsJson = false };

    public static BuiltInColumn Text(string name, string path, string absent = "") =>
        new(name, row => row[path].Or(absent));

    public static BuiltInColumn Number(string name, string path, string type = "integer") =>
        new(name, row => row.Number(path), type);

    public static BuiltInColumn Count(string name, string path, string type = "integer") =>
        new(name, row => row.Items(path).Count, type);

    public static BuiltInColumn Flag(string name, string path, string type = "boolean") =>
        new(name, row => row.IsTrue(path), type);

    public static BuiltInColumn Labels(string name, string path) =>
        new(name, row => row.Entries(path).Select(each => $"{each.Key}={each.Value}").Joined().Or(None));

    public static BuiltInColumn Selector(string name, string path) =>
        new(name, row =>
            row.At(path)
                .Entries("matchLabels")
                .Select(each => (each.Key, Text: $"{each.Key}={each.Value}"))
                .Concat(
                    row.At(path).Items("matchExpressions").Select(each => (Key: each["key"], Text: Requirement(each)))
                )
                .OrderBy(each => each.Key, StringComparer.Ordinal)
                .Select(each => each.Text)
                .Joined()
                .Or(None)
        );

    public static IEnumerable<BuiltInColumn> Wide(params BuiltInColumn[] columns) =>
        columns.Select(each => each with { IsWide = true });

    public static string Or(this string? text, string absent) => string.IsNullOrEmpty(text) ? absent : text;

    /// <summary>Leaves out empty texts.</summary>
    public static string Joined(this IEnumerable<string> texts, string separator = ",") =>
        string.Join(separator, texts.Where(each => each.Length > 0));

    public static string Abridged(this IEnumerable<string> texts, int shown = 3, string separator = ",")
    {
        var (first, count) = (new List<string>(), 0);
        foreach (var text in texts)
        {
            if (count++ < shown)
                first.Add(text);
        }

        return first.Joined(separator) + (count > shown ? $" + {count - shown} more..." : "");
    }

    public static string Qualified(string name, string group) => group.Length == 0 ? name : $"{name}.{group}";

    static string Requirement(TableSource requirement) =>
        requirement["operator"] switch
        {
            "Exists" => requirement["key"],
            "DoesNotExist" => $"!{requirement["key"]}",
            var set =>
                $"{requirement["key"]} {set.ToLowerInvariant()} ({string.Join(',', requirement.Strings("values").Order(StringComparer.Ordinal))})",
        };
}
