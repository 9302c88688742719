using System.Text.RegularExpressions;

namespace Orchestrator.Manifests.Text;

/// <summary>
/// YamlDotNet rejects a block scalar whose first lines hold only spaces, which is valid and what Helm's nindent writes.
/// Those spaces are indentation, so removing them changes neither the value nor any line number.
/// </summary>
static partial class BlankFirstLines
{
    /// <summary>Each repair parses the text again.</summary>
    public const int MaxRepairs = 100;

    /// <summary>The text with the scalar repaired at which the parser stopped; null if the problem is another.</summary>
    public static string? Repair(string text, Problem problem)
    {
        if (!problem.Message.Contains("extra spaces in first line", StringComparison.Ordinal))
            return null;
        var end = 0;
        for (var line = 0; line < problem.Place.Line && end < text.Length; line++)
            end = text.IndexOf('\n', end) is >= 0 and var found ? found + 1 : text.Length;
        return Header().Matches(text[..end]).Select(match => match.Groups["blank"]).LastOrDefault() is { } blank
            ? string.Concat(
                text.AsSpan(..blank.Index),
                blank.Value.Replace(" ", "", StringComparison.Ordinal),
                text.AsSpan((blank.Index + blank.Length)..)
            )
            : null;
    }

    [GeneratedRegex(@"[|>][+-]? *(?:#[^\n]{0,200})?\r?\n(?:\r?\n)*(?<blank> +\r?\n(?: *\r?\n)*)")]
    private static partial Regex Header();
}
