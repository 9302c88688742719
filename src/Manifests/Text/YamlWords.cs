namespace Orchestrator.Manifests.Text;

/// <summary>What is wrong with a text that is not YAML, in words that say what to do. The parser's own words are kept where there are no better ones.</summary>
static class YamlWords
{
    static readonly (string Said, string Meant)[] Known =
    [
        ("did not find expected '-' indicator", "this line does not fit the list above it; check its indentation"),
        ("block mapping, did not find expected key", "this line does not fit the fields above it; check its indentation, and that a space follows every colon"),
        ("did not find expected ',' or '}'", "a , or a } is missing before this"),
        ("did not find expected ',' or ']'", "a , or a ] is missing before this"),
        ("plain scalar value, found invalid mapping", "a value contains a colon followed by a space; put the value in quotes"),
        ("plain scalar, found invalid mapping", "this line does not fit the lines above it; check its indentation"),
        ("could not find expected ':'", "this line has no colon; a field is written name: value"),
        ("double-quoted scalar, found wrong indentation", "the quote opened here is not closed"),
        ("quoted scalar, found unexpected end of stream", "the quote opened here is not closed"),
        ("quoted scalar, found unexpected document indicator", "the quote opened here is not closed"),
        ("found unknown escape character", "unknown escape sequence in double quotes; write \\\\ or use single quotes"),
        ("found character that cannot start any token", "a value can't start with this character; put the value in quotes"),
    ];

    public static string Of(string said)
    {
        foreach (var (part, meant) in Known)
            if (said.Contains(part, StringComparison.OrdinalIgnoreCase)) return meant;
        return said;
    }
}
