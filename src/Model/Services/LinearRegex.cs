using System.Text.RegularExpressions;

namespace Orchestrator.Model.Services;

/// <summary>The regular expressions that an ingress takes: those of PCRE and RE2 that can be matched in linear time.</summary>
public static partial class LinearRegex
{
    public const int MaxLength = 1024;

    /// <summary>Why it can't be used, to follow its name in a sentence; null if it can.</summary>
    public static string? Problem(string pattern)
    {
        if (pattern.Length > MaxLength)
            return $"is longer than {MaxLength} characters";
        foreach (Match part in Part().Matches(pattern))
        {
            if (part.Groups["backtracks"].Success)
                return $"has {part.Value}, but lookaround and backreferences can't be matched in linear time";
            if (part.Groups["posix"].Success)
                return "has a class such as [:alpha:]; write [A-Za-z]";
        }

        try
        {
            _ = new Regex(Translate(pattern)); // the linear engine takes far longer to tell the same
            return null;
        }
        catch (RegexParseException invalid)
        {
            return $"is not a regular expression: {invalid.Error} at character {invalid.Offset}";
        }
    }

    /// <summary>For .NET, which would number named groups after the others.</summary>
    public static string Translate(string pattern) =>
        Part().Replace(pattern, part => part.Groups["named"].Success ? "(" : part.Value);

    // Escapes and classes are matched too, so that what is inside them is passed over.
    [GeneratedRegex(
        @"(?<backtracks>\(\?<?[=!]|\(\?[>(]|\\[1-9kG])|(?<named>\(\?P?<\w+>)|\\.|(?<posix>\[\^?[^\]]*\[:\w+:\])|\[\^?\]?(?:\\.|[^\]\\])*\]"
    )]
    private static partial Regex Part();
}
