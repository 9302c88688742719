using System.Text;
using Orchestrator.Manifests;

namespace Orchestrator.Compose.Syntax;

/// <summary>
/// Expands <c>$NAME</c>, <c>${NAME}</c>, <c>$$</c> and the modifiers <c>:- - :+ + :? ?</c>. Source: Compose
/// specification, "Interpolation".
/// </summary>
sealed class Interpolation(Diagnostics diagnostics)
{
    const int MaxDepth = 32;

    /// <summary>Characters that variables add to one project. A few lines can double a value again and again.</summary>
    const int MaxCharacters = 16 << 20;

    long _characters;

    /// <summary>If set, it gets the variables that Compose files name, and none that is missing is warned of.</summary>
    public List<VariableUse>? Uses { get; init; }

    /// <param name="isSecret">What follows a bare $ may be the rest of a password, so no warning quotes it.</param>
    /// <returns>Null after an error.</returns>
    public string? Expand(string text, Func<string, string?> lookup, Place place, string path, bool isSecret = false)
    {
        return Expand(text, depth: 0);

        string? Expand(string text, int depth)
        {
            if (!text.Contains('$', StringComparison.Ordinal))
                return text;
            if (depth > MaxDepth)
                return Fail($"variables nest deeper than {MaxDepth} levels");
            StringBuilder result = new();
            for (var at = 0; at < text.Length; )
            {
                var rest = text.AsSpan(at);
                string? value;
                if (rest is ['$', '$', ..])
                {
                    (value, at) = ("$", at + 2);
                }
                else if (rest is ['$', '{', ..])
                {
                    if (ClosingBrace(rest) is not (> 0 and var end))
                        return Fail("${ is not closed; write $$ for a literal $");
                    (value, at) = (Braced(rest[2..end].ToString(), depth), at + end + 1);
                }
                else if (rest is ['$', ..] && NameLength(rest[1..]) is > 0 and var length)
                {
                    (value, at) = (Variable(rest.Slice(1, length).ToString(), hidesName: isSecret), at + length + 1);
                }
                else
                {
                    result.Append(text[at++]);
                    continue;
                }

                if (value is null)
                    return null;
                if ((_characters += value.Length) > MaxCharacters)
                    return Fail($"variables expand to more than {MaxCharacters:N0} characters");
                result.Append(value);
            }

            return result.ToString();
        }

        string Variable(string name, bool hidesName = false)
        {
            var value = Lookup(name, isRequired: true);
            if (value is null && (Uses is null || isSecret))
                diagnostics.Warn(
                    place,
                    path,
                    hidesName
                        ? "the name after a $ is not set, so that part is empty; put the value in single quotes to keep it"
                        : $"the variable {name} is not set, so it is empty"
                );
            return value ?? "";
        }

        string? Braced(string body, int depth)
        {
            var name = body[..NameLength(body)];
            var modifier = body[name.Length..];
            if (name.Length > 0 && modifier.Length == 0)
                return Variable(name);
            var emptyIsUnset = modifier.StartsWith(':');
            if (
                name.Length == 0
                || modifier[(emptyIsUnset ? 1 : 0)..] is not [('-' or '+' or '?') and var sign, .. var word]
            )
                return Fail(
                    "invalid variable; write ${NAME}, ${NAME:-default} or ${NAME:?message}, or $$ for a literal $"
                );
            var value = Lookup(name, isRequired: false);
            var isSet = value is not null && !(emptyIsUnset && value.Length == 0);
            return (sign, isSet) switch
            {
                ('-', false) or ('+', true) => Expand(word, depth + 1),
                ('?', false) => Fail(
                    $"the required variable {name} has no value{(word.Length > 0 ? ": " : "")}{Expand(word, depth + 1)}"
                ),
                _ => value ?? "",
            };
        }

        string? Lookup(string name, bool isRequired)
        {
            var value = lookup(name);
            if (!isSecret)
                Uses?.Add(new(name, value, place, path, isRequired));
            return value;
        }

        string? Fail(string message)
        {
            diagnostics.Error(place, path, message);
            return null;
        }
    }

    static int NameLength(ReadOnlySpan<char> text)
    {
        var length = 0;
        while (length < text.Length && (char.IsAsciiLetterOrDigit(text[length]) || text[length] == '_'))
            length++;
        return length > 0 && char.IsAsciiDigit(text[0]) ? 0 : length;
    }

    /// <summary>The brace that matches the first one. If they are unbalanced, the last one, as Compose takes it.</summary>
    static int ClosingBrace(ReadOnlySpan<char> text)
    {
        var open = 0;
        for (var i = 0; i < text.Length; i++)
        {
            if (text[i] == '{')
                open++;
            else if (text[i] == '}' && --open == 0)
                return i;
        }

        return text.LastIndexOf('}');
    }
}
