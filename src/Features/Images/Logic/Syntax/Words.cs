using System.Text;
using System.Text.Json;

namespace Orchestrator.Dockerfiles.Syntax;

/// <summary>The ways in which an instruction's text is split.</summary>
static class Words
{
    static readonly char[] Blanks = [' ', '\t', '\v', '\f', '\r'];

    public static string[] AtBlanks(string text) => text.Split(Blanks, StringSplitOptions.RemoveEmptyEntries);

    public static (string First, string Remainder) First(string text)
    {
        var blank = text.IndexOfAny(Blanks);
        return blank < 0 ? (text, "") : (text[..blank], text[blank..].Trim());
    }

    /// <summary>Splits at blanks outside quotes. Quotes and escape characters stay in the words.</summary>
    public static List<string> Quoted(string text, char escape)
    {
        List<string> words = [];
        for (var at = SkipBlanks(text, 0); at < text.Length; at = SkipBlanks(text, at))
        {
            var start = at;
            for (var quote = '\0'; at < text.Length && (quote != '\0' || !char.IsWhiteSpace(text[at])); at++)
            {
                if (text[at] == escape && quote != '\'')
                    at++;
                else if (text[at] is '"' or '\'' && (quote == '\0' || quote == text[at]))
                    quote = quote == '\0' ? text[at] : '\0';
            }

            words.Add(text[start..Math.Min(at, text.Length)]);
        }

        return words;
    }

    /// <summary>
    /// Shell words, in which a heredoc's delimiter stays with its <c>&lt;&lt;</c> even after a blank.
    /// </summary>
    public static List<string> WithHeredocs(string text)
    {
        List<string> words = [];
        foreach (var word in Quoted(text, '\\'))
        {
            if (words is [.., var last] && last.AsSpan().TrimStart("0123456789") is "<<")
                words[^1] = last + word;
            else
                words.Add(word);
        }

        return words;
    }

    /// <summary>Takes the leading <c>--flags</c>, without their quotes and dashes.</summary>
    public static (List<string> Flags, string Remainder) Flags(string text, char escape)
    {
        List<string> flags = [];
        var at = 0;
        while (text.AsSpan(at).StartsWith("--"))
        {
            StringBuilder flag = new();
            for (var quote = '\0'; at < text.Length && (quote != '\0' || !char.IsWhiteSpace(text[at])); at++)
            {
                if (text[at] is '"' or '\'' && (quote == '\0' || quote == text[at]))
                    quote = quote == '\0' ? text[at] : '\0';
                else if (text[at] == escape && at + 1 < text.Length)
                    flag.Append(text[++at]);
                else if (text[at] != escape)
                    flag.Append(text[at]);
            }

            at = SkipBlanks(text, at);
            if (flag.Length == 2)
                break;
            flags.Add(flag.ToString()[2..]);
        }

        return (flags, text[at..]);
    }

    /// <summary>Null if the text is not a JSON array, and so is in shell form.</summary>
    public static List<string>? JsonArray(string text)
    {
        if (!text.StartsWith('['))
            return null;
        try
        {
            using var document = JsonDocument.Parse(Encoding.UTF8.GetBytes(text));
            return
            [
                .. document
                    .RootElement.EnumerateArray()
                    .Select(item =>
                        item.ValueKind == JsonValueKind.String
                            ? item.GetString() ?? ""
                            : throw new InstructionException($"a JSON array may hold only strings, not {item}")
                    ),
            ];
        }
        catch (JsonException)
        {
            return null;
        }
        catch (InvalidOperationException)
        {
            throw new InstructionException("a JSON string has an invalid \\u escape");
        }
    }

    static int SkipBlanks(string text, int at)
    {
        while (at < text.Length && char.IsWhiteSpace(text[at]))
            at++;
        return at;
    }
}
