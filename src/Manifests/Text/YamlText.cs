using System.Text;
using System.Text.Json;

namespace Orchestrator.Manifests.Text;

/// <summary>Reads YAML (and so JSON) into documents of nodes, each with its place.</summary>
static class YamlText
{
    /// <summary>In characters. Several times what one apply may hold, since comments and indentation are not sent.</summary>
    const int MaxFileLength = 50_000_000;

    /// <summary>The documents of a text; what can't be read is a problem, and what stands before it is still returned.</summary>
    public static List<Node> Read(string file, string text, List<Problem> problems)
    {
        if (text.Length > MaxFileLength)
        {
            var message = $"has {text.Length:N0} characters, and the limit is {MaxFileLength:N0}: split it";
            problems.Add(new(new(file, 0, 0), "", message));
            return [];
        }

        // Neither parser accepts all that the other does (a URL with ? in braces; a quote that continues unindented).
        // The strict one decides first, and explains errors better.
        var read = Parse(StrictYaml.Parse(text), new(file, 1, 1));
        if (read.Failure is not null)
        {
            var lenient = Parse(LenientYaml.Parse(text), new(file, 1, 1));
            if (lenient.Failure is null || lenient.Documents.Count > read.Documents.Count)
                read = lenient;
        }

        if (read.Failure is not { } failure)
            return read.Documents;
        var isJson = text.AsSpan().TrimStart() is ['{' or '[', ..];
        if (isJson && JsonStream(file, text) is { } objects)
            return objects;

        // Where a tab stands for an indent, the parser says so, but not where.
        var tabs = !isJson && failure.Message.Contains("tab", StringComparison.Ordinal) ? Tabs(file, text) : [];
        var place = new Place(file, failure.Line, failure.Column);
        problems.AddRange(
            tabs.Count > 0 ? tabs : [new(place, "", $"is not {(isJson ? "JSON" : "YAML")}: {failure.Message}")]
        );
        return read.Documents;
    }

    /// <param name="origin">Where the parsed text starts in its file.</param>
    static (List<Node> Documents, YamlSyntaxException? Failure) Parse(IEnumerable<YamlEvent> parsed, Place origin)
    {
        List<Node> documents = [];
        var aliased = 0;
        using var events = parsed.GetEnumerator();
        try
        {
            for (var more = events.MoveNext(); more; )
            {
                DocumentBuilder builder = new(events, PlaceOf, aliased);
                var node = builder.Build();
                aliased += builder.Aliased;
                more = events.MoveNext(); // a document counts once its end is known to be well-formed
                if (node is not ScalarNode { Kind: ScalarKind.Null })
                    documents.Add(node);
            }

            return (documents, null);
        }
        catch (YamlSyntaxException failure)
        {
            return (documents, failure);
        }

        Place PlaceOf(int line, int column) =>
            new(origin.File, origin.Line + line - 1, line == 1 ? origin.Column + column - 1 : column);
    }

    /// <summary>JSON values one after the other, as <c>jq</c> prints them; null if the text is anything else.</summary>
    static List<Node>? JsonStream(string file, string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        var reader = new Utf8JsonReader(
            bytes,
            new() { AllowMultipleValues = true, MaxDepth = DocumentBuilder.MaxDepth }
        );
        List<Node> documents = [];
        var (origin, start) = (new Place(file, 1, 1), 0);
        try
        {
            while (reader.Read())
            {
                reader.Skip();
                var value = Encoding.UTF8.GetString(bytes.AsSpan(start..(int)reader.BytesConsumed));
                var read = Parse(StrictYaml.Parse(value), origin);
                if (read.Failure is not null)
                    return null;
                documents.AddRange(read.Documents);
                var (lines, last) = (value.AsSpan().Count('\n'), value.Length - value.LastIndexOf('\n'));
                origin = new(file, origin.Line + lines, lines > 0 ? last : origin.Column + value.Length);
                start = (int)reader.BytesConsumed;
            }
        }
        catch (JsonException)
        {
            return null; // the caller has the YAML parser's error, with its place
        }

        return documents;
    }

    static List<Problem> Tabs(string file, string text)
    {
        List<Problem> found = [];
        var number = 0;
        foreach (var line in text.AsSpan().EnumerateLines())
        {
            number++;
            var indent = line[..(line.Length - line.TrimStart(" \t").Length)];
            if (indent.IndexOf('\t') is var tab and >= 0 && line.Length > indent.Length)
                found.Add(new(new(file, number, tab + 1), "", "is indented with a tab; YAML allows spaces only"));
        }

        return found;
    }
}
