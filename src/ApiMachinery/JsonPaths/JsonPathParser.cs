using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.ApiMachinery.JsonPaths;

/// <summary>Reads one expression: what stands between braces in a template, or on one side of a filter.</summary>
public sealed class JsonPathParser(string text, int depth)
{
    /// <summary>Nested filters recurse; nobody writes so many.</summary>
    const int MaxDepth = 16;

    const string EndsName = " \t\r\n.,[]$@{}";

    int _at;

    /// <exception cref="ApiException">It is no expression.</exception>
    public static IReadOnlyList<PathStep> Parse(string text) => new JsonPathParser(text, 0).Steps();

    /// <summary>The first index of one of the characters outside quotes and brackets, or -1.</summary>
    public static int IndexOutside(string text, string wanted, int from = 0)
    {
        var (quote, open) = ('\0', 0);
        for (var i = from; i < text.Length; i++)
        {
            var each = text[i];
            if (each == '\\')
                i++;
            else if (quote != '\0')
                quote = each == quote ? '\0' : quote;
            else if (open == 0 && wanted.Contains(each))
                return i;
            else if (each is '"' or '\'')
                quote = each;
            else
                open +=
                    each == '[' ? 1
                    : each == ']' ? -1
                    : 0;
        }

        return -1;
    }

    List<PathStep> Steps()
    {
        if (depth > MaxDepth)
            throw Invalid("it is nested too deeply");
        List<PathStep> steps = [];
        while (_at < text.Length)
        {
            switch (text[_at++])
            {
                case ' ' or '\t' or '$' or '@':
                    break;
                case '.' when text.AsSpan(_at).StartsWith('.'):
                    if (steps is [.., PathStep.Descendants])
                        throw Invalid("it has .. twice in a row");
                    steps.Add(new PathStep.Descendants());
                    if (++_at < text.Length && (char.IsLetterOrDigit(text[_at]) || text[_at] == '_'))
                        steps.Add(Field());
                    break;
                case '.':
                    steps.Add(Field());
                    break;
                case '[':
                    var end = IndexOutside(text, "]", _at) is var found and >= 0
                        ? found
                        : throw Invalid("a [ is not closed");
                    steps.Add(Bracket(text[_at..end].Trim()));
                    _at = end + 1;
                    break;
                case ('"' or '\'') and var quote:
                    steps.Add(new PathStep.Literal(Quoted(quote)));
                    break;
                default:
                    _at--;
                    steps.Add(new PathStep.Literal(Constant()));
                    break;
            }
        }

        return steps;
    }

    PathStep Field()
    {
        var (start, name) = (_at, new StringBuilder());
        for (; _at < text.Length && !EndsName.Contains(text[_at]); _at++)
        {
            if (text[_at] != '\\' || ++_at < text.Length)
                name.Append(text[_at]);
        }

        _at = Math.Min(_at, text.Length);
        return text[start.._at] == "*" ? new PathStep.Children() : new PathStep.Field(name.ToString());
    }

    PathStep Bracket(string inner)
    {
        if (inner is ['?', '(', .., ')'])
            return Filter(inner[2..^1]);
        if (IndexOutside(inner, ",") >= 0)
        {
            List<IReadOnlyList<PathStep>> branches = [];
            for (var start = 0; start <= inner.Length; )
            {
                var end = IndexOutside(inner, ",", start) is var comma and >= 0 ? comma : inner.Length;
                branches.Add(Nested($"[{inner[start..end]}]"));
                start = end + 1;
            }

            return new PathStep.Union(branches);
        }

        // As in kubectl, a dot between the quotes separates fields unless it is escaped.
        if (inner is ['\'', .., '\''])
            return new PathStep.Union([Nested($".{inner[1..^1]}")]);
        return (inner == "*" ? ":" : inner).Split(':').Select(Bound).ToList() switch
        {
            [var index] => new PathStep.Slice(index ?? 0, index is -1 ? null : (index ?? 0) + 1, 1),
            [var start, var end] => new PathStep.Slice(start ?? 0, end, 1),
            [var start, var end, null or > 0] bounds => new PathStep.Slice(start ?? 0, end, bounds[2] ?? 1),
            _ => throw Invalid($"[{inner}] is not a slice with a positive step"),
        };

        int? Bound(string number) =>
            number.Length == 0 ? null
            : int.TryParse(number, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value) ? value
            : throw Invalid($"[{inner}] is not an index; a name goes in single quotes");
    }

    PathStep.Filter Filter(string condition)
    {
        var at = IndexOutside(condition, "!<>=");
        if (at < 0)
            return new(Nested(condition), "", []);
        var comparison = new string([.. condition.Skip(at).TakeWhile("!<>=".Contains)]);
        return comparison is "==" or "!=" or "<" or "<=" or ">" or ">="
            ? new(Nested(condition[..at]), comparison, Nested(condition[(at + comparison.Length)..]))
            : throw Invalid($"{comparison} is not a comparison");
    }

    string Quoted(char quote)
    {
        var value = new StringBuilder();
        while (Next() is var each && each != quote)
        {
            value.Append(
                each != '\\'
                    ? each
                    : Next() switch
                    {
                        'n' => '\n',
                        't' => '\t',
                        'r' => '\r',
                        'x' => Hexadecimal(2),
                        'u' => Hexadecimal(4),
                        ('\\' or '"' or '\'') and var plain => plain,
                        var other => throw Invalid($"\\{other} is not an escape"),
                    }
            );
        }

        return value.ToString();

        char Next() => _at < text.Length ? text[_at++] : throw Invalid("a quote is not closed");

        char Hexadecimal(int digits) =>
            ushort.TryParse(
                string.Concat(Enumerable.Range(0, digits).Select(_ => Next())),
                NumberStyles.AllowHexSpecifier,
                CultureInfo.InvariantCulture,
                out var code
            )
                ? (char)code
                : throw Invalid($"an escape needs {digits} hexadecimal digits");
    }

    JsonNode Constant()
    {
        var word = new string([.. text.Skip(_at).TakeWhile(each => each == '.' || !EndsName.Contains(each))]);
        _at += word.Length;
        return word is "true" or "false" ? word == "true"
            : decimal.TryParse(
                word,
                NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint,
                CultureInfo.InvariantCulture,
                out var number
            )
                ? (JsonNode)number
            : throw Invalid(
                $"\"{(word.Length > 0 ? word : text[_at].ToString())}\" is not expected; a field starts with a dot, a text is quoted"
            );
    }

    List<PathStep> Nested(string inner) => new JsonPathParser(inner, depth + 1).Steps();

    ApiException Invalid(string why) => ApiException.BadRequest($"invalid JSONPath {{{text}}}: {why}");
}
