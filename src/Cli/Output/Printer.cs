using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Tables;
using Orchestrator.Cli.Connection;
using Orchestrator.Manifests.Text;
using Orchestrator.Model.Meta;

namespace Orchestrator.Cli.Output;

/// <summary>The forms in which objects are shown.</summary>
enum Format
{
    Table,
    Wide,
    Yaml,
    Json,
    Name,
    Template,
}

/// <summary>Shows objects in one of the forms.</summary>
sealed class Printer(Format format, bool showNamespace, bool heads, TimeProvider clock)
{
    static readonly JsonWriterOptions Indented = new() { Indented = true };

    /// <summary>What kubectl has beside these.</summary>
    static readonly string[] ElsewhereOnly = ["jsonpath-as-json", "go-template-file", "go-template", "templatefile", "template"];

    static string Likely(string text) => Manifests.Checking.Spelling.Nearest(text, ["wide", "yaml", "json", "name"]) is { } near ? $", did you mean {near}" : "";

    /// <summary>Tables end with a column of the objects' labels.</summary>
    public bool ShowLabels { get; init; }

    /// <summary>For <see cref="Format.Template"/>.</summary>
    OutputTemplate? Template { get; init; }

    /// <summary>Whether programs read this form, for which nothing is an empty list.</summary>
    public bool IsForPrograms => format is Format.Yaml or Format.Json or Format.Template;

    /// <param name="output">The value of <c>-o</c>.</param>
    public static Printer For(string? output, bool showNamespace, bool heads, bool showLabels = false) =>
        new(Read(output), showNamespace, heads, TimeProvider.System) { ShowLabels = showLabels, Template = OutputTemplate.Read(output) };

    public static Format Read(string? text) => text switch
    {
        null or "" => Format.Table,
        "wide" => Format.Wide,
        "yaml" => Format.Yaml,
        "json" => Format.Json,
        "name" => Format.Name,
        _ when OutputTemplate.Formats.Contains(text.Split('=')[0]) => Format.Template,
        _ when ElsewhereOnly.FirstOrDefault(each => text.StartsWith(each, StringComparison.Ordinal)) is { } known =>
            throw new Connection.CliException($"-o {known} is not supported; use -o json with a program such as jq"),
        _ => throw new Connection.CliException($"there is no output format {text}{Likely(text)}; choose wide, yaml, json, name, jsonpath or custom-columns"),
    };

    /// <summary>The widths of the columns printed last, so that later rows stand in line with them.</summary>
    readonly List<int> _widths = [];
    bool _goesOn;

    /// <summary>
    /// Objects of a kind as a watch tells of them, one call after another: rows of one table, with its head once, or one object after another.
    /// </summary>
    public string PrintMore(ResourceDefinition kind, IReadOnlyList<Resource> resources)
    {
        if (resources.Count == 0) return "";
        var before = _goesOn && format is Format.Yaml ? "---\n" : "";
        var text = before + (IsForPrograms && Template is not { IsTable: true } ? string.Join(format is Format.Yaml ? "---\n" : "", resources.Select(each => Print(kind, [each], single: true))) : Print(kind, resources, single: false));
        _goesOn = true;
        return text;
    }

    /// <param name="single">One object was asked for by name: it is shown itself, and not as a list of one.</param>
    public string Print(ResourceDefinition kind, IReadOnlyList<Resource> resources, bool single) => Print([(kind, resources)], single);

    /// <summary>Objects of several kinds: a table for each, with the kind before the name, or one list of all.</summary>
    public string Print(IReadOnlyList<(ResourceDefinition Kind, IReadOnlyList<Resource> Resources)> groups, bool single) => format switch
    {
        Format.Table or Format.Wide => string.Join('\n', groups.Select(group => Table(group.Kind, group.Resources, format is Format.Wide, withKind: groups.Count > 1))),
        Format.Yaml => YamlWriter.Write(Json([.. groups.SelectMany(group => group.Resources)], single)),
        Format.Json => Indent(Json([.. groups.SelectMany(group => group.Resources)], single)) + "\n",
        Format.Template => Template?.Print([.. groups.SelectMany(group => group.Resources).Select(One)], single, heads && !_goesOn) ?? throw new InvalidOperationException("the printer has no template"),
        Format.Name => string.Concat(groups.SelectMany(group => group.Resources.Select(resource => $"{KnownKinds.NameOf(group.Kind.StorageName, resource.Name)}\n"))),
    };

    string Table(ResourceDefinition kind, IReadOnlyList<Resource> resources, bool wide, bool withKind)
    {
        var columns = ApiMachinery.Tables.Table.Of(kind).Where(column => wide || !column.Wide).ToList();
        var named = showNamespace && kind.Namespaced;
        List<string> titles = [.. named ? ["NAMESPACE"] : Array.Empty<string>(), .. columns.Select(column => column.Name), .. ShowLabels ? ["LABELS"] : Array.Empty<string>()];
        var now = clock.GetUtcNow();
        var rows = resources.Select(resource => (IReadOnlyList<string>)[.. named ? [resource.Namespace] : Array.Empty<string>(), .. columns.Select(column => Cell(column, resource)), .. ShowLabels ? [Labels(resource)] : Array.Empty<string>()]);
        if (!_goesOn) _widths.Clear();
        return TextTable.Text(titles, rows.ToList(), heads && !_goesOn, _widths);

        string Cell(Column column, Resource resource) => withKind && column.Name == "NAME" ? $"{kind.Singular}/{resource.Name}" : column.Cell(resource, now);
    }

    static string Labels(Resource resource) =>
        resource.Metadata.Labels.Count == 0 ? "<none>" : string.Join(',', resource.Metadata.Labels.OrderBy(each => each.Key, StringComparer.Ordinal).Select(each => $"{each.Key}={each.Value}"));

    static JsonNode? Json(IReadOnlyList<Resource> resources, bool single) => Document([.. resources.Select(One)], single);

    /// <summary>The one object, or a List.</summary>
    public static JsonNode? Document(IReadOnlyList<JsonNode?> objects, bool single)
    {
        if (single && objects.Count == 1) return objects[0];
        return new JsonObject
        {
            ["apiVersion"] = "v1",
            ["items"] = new JsonArray([.. objects]),
            ["kind"] = "List",
        };
    }

    static JsonNode? One(Resource resource) => SourceForm.JsonOf(resource);

    public static string Indent(JsonNode? json)
    {
        using var stream = new MemoryStream();
        using (var writer = new Utf8JsonWriter(stream, Indented)) json?.WriteTo(writer);
        return System.Text.Encoding.UTF8.GetString(stream.ToArray());
    }
}
