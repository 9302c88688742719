using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Orchestrator.Manifests.Text;

/// <summary>Parses YAML 1.2, with YamlDotNet.</summary>
static class StrictYaml
{
    /// <exception cref="YamlSyntaxException">While enumerating.</exception>
    public static IEnumerable<YamlEvent> Parse(string text)
    {
        var scanner = new Scanner(new StringReader(text));
        var parser = new Parser(scanner);
        while (Next(parser, scanner) is { } next)
        {
            if (KindOf(next) is not { } kind)
                continue;
            var node = next as NodeEvent;
            yield return new(kind, (int)next.Start.Line, (int)next.Start.Column, next.Start.Index)
            {
                Value = (next as Scalar)?.Value ?? (next as AnchorAlias)?.Value.Value ?? "",
                IsPlain = next is Scalar { Style: ScalarStyle.Plain },
                Anchor = node is { Anchor.IsEmpty: false } ? node.Anchor.Value : null,
                Tag = node is { Tag.IsEmpty: false } ? node.Tag.Value : null,
            };
        }
    }

    static ParsingEvent? Next(Parser parser, Scanner scanner)
    {
        try
        {
            return parser.MoveNext() ? parser.Current : null;
        }
        catch (YamlException failure)
        {
            throw At(failure.Start, YamlWords.Of(failure.InnerException?.Message ?? failure.Message));
        }
        catch (Exception failure) when (failure is InvalidOperationException or ArgumentException)
        {
            // The scanner throws these for some malformed texts, such as an unclosed mapping.
            throw At(
                scanner.CurrentPosition,
                "the text ends or breaks off inside a mapping or list; is a } or ] missing?"
            );
        }

        static YamlSyntaxException At(Mark mark, string message) => new((int)mark.Line, (int)mark.Column, message);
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
