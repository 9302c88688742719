using System.Text;

namespace Orchestrator.ApiMachinery.Display;

/// <summary>
/// Makes text from the cluster safe to print. Whoever writes an annotation or an Event could otherwise move the
/// cursor, forge a row or set the clipboard of the reader's terminal.
/// </summary>
public static class TerminalText
{
    /// <summary>For a table cell: line breaks and tabs become spaces.</summary>
    public static string Line(string text) => Escape(text, keepLayout: false);

    /// <summary>Keeps line feeds and tabs.</summary>
    public static string Block(string text) => Escape(text, keepLayout: true);

    static string Escape(string text, bool keepLayout)
    {
        if (!text.Any(IsUnsafe))
            return text;
        var safe = new StringBuilder();
        foreach (var each in text.Replace("\r\n", "\n", StringComparison.Ordinal))
        {
            if (each is '\n' or '\t')
                safe.Append(keepLayout ? each : ' ');
            else if (IsUnsafe(each))
                safe.Append(each <= 0xff ? $"\\x{(int)each:x2}" : $"\\u{(int)each:x4}");
            else
                safe.Append(each);
        }

        return safe.ToString();
    }

    // Besides C0 and C1: line and paragraph separators, and the bidirectional overrides and isolates.
    static bool IsUnsafe(char each) =>
        char.IsControl(each) || each is (>= '\u2028' and <= '\u202e') or (>= '\u2066' and <= '\u2069');
}
