using System.Globalization;
using System.Text.RegularExpressions;

namespace Orchestrator.Manifests.Text;

/// <summary>
/// What comes along when a manifest is copied from a web page or a chat. It is hard to see, and the errors that it
/// causes point elsewhere.
/// </summary>
public static partial class PastedText
{
    /// <summary>The text without Markdown fences and unusual spaces, and a problem for each line that had one.</summary>
    public static (string Text, List<Problem> Causes) Clean(ManifestFile file)
    {
        List<Problem> causes = [];
        var lines = file.Text.Split('\n');
        for (var i = 0; i < lines.Length; i++)
        {
            if (Fence().IsMatch(lines[i]))
            {
                causes.Add(new(new(file.Name, i + 1, 1), "", "is a Markdown code fence, not YAML; delete this line"));
                lines[i] = "";
            }
            else if (SpaceInSyntax().Match(lines[i]) is { Success: true, Groups: [_, var space] })
            {
                causes.Add(new(new(file.Name, i + 1, space.Index + 1), "", Describe(space.Value[0])));
                lines[i] = string.Concat(lines[i].Where(each => !IsZeroWidth(each)).Select(AsSpace));
            }
        }

        return (string.Join('\n', lines), causes);
    }

    static bool IsZeroWidth(char character) => character is '\u200B' or '\u2060' or '\uFEFF';

    static char AsSpace(char character) =>
        char.GetUnicodeCategory(character) == UnicodeCategory.SpaceSeparator ? ' ' : character;

    static string Describe(char space) =>
        IsZeroWidth(space) ? $"has a zero-width character (U+{(int)space:X4}); delete it"
        : space is '\u00A0' or '\u2007' or '\u202F'
            ? $"has a non-breaking space (U+{(int)space:X4}); replace it with a normal space"
        : $"has a Unicode space (U+{(int)space:X4}); replace it with a normal space";

    [GeneratedRegex(@"^ {0,1}(```|~~~)[`~]* *[\w-]*\s*$")]
    private static partial Regex Fence();

    /// <summary>In the indentation, after a dash, colon or comma, before a colon, or at the end of the line.</summary>
    [GeneratedRegex(
        @"(?:^|[-:,\[{]) *(?<s>[\p{Zs}\u200B\u2060\uFEFF-[ ]])|(?<s>[\p{Zs}\u200B\u2060\uFEFF-[ ]])(?::| *\r?$)"
    )]
    private static partial Regex SpaceInSyntax();
}
