using System.Text;
using Orchestrator.Manifests;

namespace Orchestrator.Compose.Syntax;

/// <summary>Reads <c>.env</c> and <c>env_file</c>. Source: Compose specification, "Env_file format".</summary>
/// <param name="outer">Variables that win over the file's own in interpolation.</param>
/// <param name="values">Gets the variables, and may hold those of earlier files.</param>
sealed class EnvFile(
    string file,
    string text,
    Func<string, string?> outer,
    Dictionary<string, string> values,
    Interpolation interpolation,
    Diagnostics diagnostics
)
{
    const string Blanks = " \t\v\f\r\u0085\u00a0";

    int _at;
    int _line = 1;

    /// <param name="isRaw">Values are taken as they are, with their quotes and dollar signs.</param>
    public void Read(bool isRaw = false)
    {
        while (_at < text.Length)
        {
            Place place = new(file, _line, 1);
            var line = RestOfLine().TrimStart();
            if (line is [] or ['#', ..])
            {
                NextLine();
                continue;
            }

            if (!isRaw && line is ['e', 'x', 'p', 'o', 'r', 't', ' ' or '\t', ..])
                line = line["export".Length..].TrimStart();
            var separator = isRaw ? line.IndexOf('=') : line.IndexOfAny('=', ':');
            var name = (separator < 0 ? line : line[..separator]).TrimEnd().ToString();
            if (name.Length == 0 || name.Any(each => isRaw ? char.IsWhiteSpace(each) : !IsInName(each)))
            {
                // The line is not quoted in the message, because it may be a part of a password.
                diagnostics.Error(place, "", "expected NAME=VALUE, with letters, digits, _, . or - in the name");
                NextLine();
                continue;
            }

            string? value;
            if (separator < 0 || isRaw)
            {
                value = separator < 0 ? Lookup(name) : line[(separator + 1)..].TrimEnd('\r').ToString();
                NextLine();
            }
            else
            {
                _at += RestOfLine().Length - line[(separator + 1)..].TrimStart(Blanks).Length;
                value = RestOfLine() is [('"' or '\'') and var quote, ..]
                    ? Quoted(quote, place, name)
                    : Plain(place, name);
            }

            if (value is not null)
                values[name] = value;
        }
    }

    string? Plain(Place place, string name)
    {
        var value = RestOfLine();
        NextLine();
        if (value.IndexOf(" #") is >= 0 and var comment)
            value = value[..comment];
        return interpolation.Expand(value.TrimEnd().ToString(), Lookup, place, name, isSecret: true);
    }

    string? Quoted(char quote, Place place, string name)
    {
        StringBuilder value = new();
        for (_at++; _at < text.Length; _at++)
        {
            var next = text[_at];
            if (next == quote)
            {
                _at++;
                return quote == '"'
                    ? interpolation.Expand(value.ToString(), Lookup, place, name, isSecret: true)
                    : value.ToString();
            }

            if (next == '\\' && _at + 1 < text.Length)
                value.Append(Escaped(next = text[++_at], quote));
            else
                value.Append(next);
            _line += next == '\n' ? 1 : 0;
        }

        diagnostics.Error(place, name, $"the quote {quote} is not closed");
        return null;
    }

    static string Escaped(char letter, char quote) =>
        letter == quote ? $"{quote}"
        : quote == '\'' ? $"\\{letter}"
        : letter == '$' ? "$$"
        : @"abfnrtv\".IndexOf(letter, StringComparison.Ordinal) is >= 0 and var known ? $"{"\a\b\f\n\r\t\v\\"[known]}"
        : $"\\{letter}";

    string? Lookup(string name) => outer(name) ?? values.GetValueOrDefault(name);

    static bool IsInName(char each) => char.IsLetterOrDigit(each) || each is '_' or '.' or '-' or '[' or ']';

    ReadOnlySpan<char> RestOfLine() =>
        text.IndexOf('\n', _at) is >= 0 and var end ? text.AsSpan(_at, end - _at) : text.AsSpan(_at);

    void NextLine() => (_at, _line) = (_at + RestOfLine().Length + 1, _line + 1);
}
