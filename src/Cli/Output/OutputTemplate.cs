using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.JsonPaths;
using Orchestrator.Cli.Connection;
using Orchestrator.Cli.Output.JsonPaths;

namespace Orchestrator.Cli.Output;

/// <summary>The output formats that select fields from what <c>-o json</c> prints: jsonpath and custom-columns.</summary>
abstract class OutputTemplate
{
    public static readonly string[] Formats = ["jsonpath", "jsonpath-file", "custom-columns", "custom-columns-file"];

    /// <param name="output">The value of <c>-o</c>.</param>
    /// <returns>Null for another format.</returns>
    /// <exception cref="CliException">The template is missing or invalid.</exception>
    public static OutputTemplate? Read(string? output) =>
        output?.Split('=', 2) switch
        {
            ["jsonpath", [_, ..] text] => new Text(JsonPathTemplate.Parse(text)),
            ["jsonpath-file", [_, ..] path] => new Text(JsonPathTemplate.Parse(File.ReadAllText(path))),
            ["custom-columns", [_, ..] text] => new Columns(text.Split(',').Select(ColumnOf)),
            ["custom-columns-file", [_, ..] path] => new Columns(ColumnsIn(path)),
            [var format, ..] when Formats.Contains(format) => throw new CliException(
                $"-o {format} needs a value, as in jsonpath={{.metadata.name}} or custom-columns=NAME:.metadata.name"
            ),
            _ => null,
        };

    public bool IsTable => this is Columns;

    /// <param name="single">The one object was asked for by name, and is not wrapped in a List.</param>
    public abstract string Print(IReadOnlyList<JsonNode?> objects, bool single, bool heads);

    static (string Head, string Path) ColumnOf(string text) =>
        text.Split(':', 2) is [var head, [_, ..] path]
            ? (head, path)
            : throw new CliException($"\"{text}\" is not a custom column; write HEAD:.path.to.field");

    static IEnumerable<(string Head, string Path)> ColumnsIn(string path) =>
        File.ReadLines(path)
            .Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
            .Where(words => words.Length > 0)
            .ToList()
            is [var heads, var paths]
        && heads.Length == paths.Length
            ? heads.Zip(paths)
            : throw new CliException($"{path} must have a line of column heads and a line with a path for each");

    sealed class Text(JsonPathTemplate template) : OutputTemplate
    {
        public override string Print(IReadOnlyList<JsonNode?> objects, bool single, bool heads) =>
            template.Render(Printer.Document(objects, single));
    }

    sealed class Columns(IEnumerable<(string Head, string Path)> columns) : OutputTemplate
    {
        /// <summary>kubectl pads narrower cells to this.</summary>
        const int MinWidth = 3;

        readonly List<(string Head, IReadOnlyList<PathStep> Steps)> _columns =
        [
            .. columns.Select(column => (column.Head, Parse(column.Path))),
        ];

        /// <summary>Kept between calls, so that the rows of a watch line up.</summary>
        List<int>? _widths;

        public override string Print(IReadOnlyList<JsonNode?> objects, bool single, bool heads) =>
            TextTable.Text(
                [.. _columns.Select(column => column.Head)],
                [
                    .. objects.Select(each =>
                        (IReadOnlyList<string>)
                            [.. _columns.Select(column => Cell(PathStep.Evaluate(column.Steps, [each])))]
                    ),
                ],
                heads,
                _widths ??= [.. _columns.Select(_ => MinWidth)]
            );

        /// <summary>Here the braces and the first dot may be left out.</summary>
        static IReadOnlyList<PathStep> Parse(string path)
        {
            var bare = path is ['{', .., '}'] ? path[1..^1] : path;
            return JsonPathParser.Parse(bare.StartsWith('.') ? bare : $".{bare}");
        }

        static string Cell(IReadOnlyList<JsonNode?> values) =>
            values.Count == 0 ? "<none>" : string.Join(',', values.Select(GoText));

        /// <summary>kubectl prints cells in Go's default format.</summary>
        static string GoText(JsonNode? value) =>
            value switch
            {
                JsonObject fields =>
                    $"map[{string.Join(' ', fields.OrderBy(field => field.Key, StringComparer.Ordinal).Select(field => $"{field.Key}:{GoText(field.Value)}"))}]",
                JsonArray items => $"[{string.Join(' ', items.Select(GoText))}]",
                _ => value?.ToString() ?? "<nil>",
            };
    }
}
