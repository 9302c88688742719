using SharpYaml;
using SharpYaml.Events;

namespace Orchestrator.Manifests.Text;

/// <summary>
/// Parses YAML as kubectl does, with SharpYaml: both derive from libyaml. That accepts what YAML 1.2 does not, such as
/// a quoted string or a flow list that continues at a lower indentation.
/// </summary>
static class LenientYaml
{
    /// <exception cref="YamlSyntaxException">While enumerating.</exception>
    public static IEnumerable<YamlEvent> Parse(string text)
    {
        var parser = Parser.CreateParser(new StringReader(text));
        while (Next(parser) is { } next)
        {
            if (KindOf(next) is not { } kind)
                continue;
            var node = next as NodeEvent;
            yield return new(kind, next.Start.Line + 1, next.Start.Column + 1, next.Start.Index)
            {
                Value = (next as Scalar)?.Value ?? (next as AnchorAlias)?.Value ?? "",
                IsPlain = next is Scalar { Style: ScalarStyle.Plain },
                Anchor = node is { Anchor.Length: > 0 } ? node.Anchor : null,
                Tag = node is { Tag.Length: > 0 } ? node.Tag : null,
            };
        }
    }

    static ParsingEvent? Next(IParser parser)
    {
        try
        {
            return parser.MoveNext() ? parser.Current : null;
        }
        catch (YamlException failure)
        {
            var message = failure.Message.Split("): ", 2)[^1]; // without the position that it starts with
            throw new YamlSyntaxException(failure.Start.Line + 1, failure.Start.Column + 1, YamlWords.Of(message));
        }
    }

    static YamlEventKind? KindOf(ParsingEvent next) =>
        next switch
        {
            DocumentStart => YamlEventKind.DocumentStart,
            MappingStart => YamlEventKind.MappingStart,
            SequenceStart => YamlEventKind.SequenceStart,
            MappingEnd or SequenceEnd => YamlEventKind.CollectionEnd,
            Scalar => YamlEventKind.Scalar,
            AnchorAlias => YamlEventKind.Alias,
            _ => null,
        };
}
