using System.Text;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace Orchestrator.ApiServer.Expressions;

/// <summary><c>'%s has %d'.format([a, b])</c> and <c>strings.quote</c>.</summary>
static partial class StringFormat
{
    public static string Apply(string format, IReadOnlyList<object?> values, CelBudget budget)
    {
        var next = 0;
        return Clauses()
            .Replace(format, clause =>
            {
                if (clause.Value == "%%")
                    return "%";
                if (next == values.Count)
                    throw new CelException($"index {next} out of range");
                var precision = clause.Groups[1].Success ? int.Parse(clause.Groups[1].Value) : 6;
                return Charged(Clause(clause.Groups[2].Value, precision, values[next++], budget), budget);
            });
    }

    public static string Quote(string text)
    {
        var quoted = new StringBuilder("\"");
        foreach (var each in text)
        {
            if ("\a\b\f\n\r\t\v\\\"".IndexOf(each, StringComparison.Ordinal) is >= 0 and var escape)
                quoted.Append('\\').Append("abfnrtv\\\""[escape]);
            else
                quoted.Append(each);
        }

        return quoted.Append('"').ToString();
    }

    static string Clause(string verb, int precision, object? value, CelBudget budget) =>
        (verb, value) switch
        {
            ("s", _) => Show(value, isNested: false, budget),
            ("d", long or ulong) => $"{value}",
            ("f", double number) => number.ToString($"N{precision}"),
            ("e", double number) => number.ToString($"0.{new string('0', precision)}e+00"),
            ("b", bool flag) => flag ? "1" : "0",
            ("b" or "o" or "x", long number and < 0) => "-"
                + Clause(verb, precision, unchecked((ulong)-number), budget),
            ("b" or "o" or "x", long or ulong) => Convert.ToString(
                unchecked((long)Convert.ToUInt64(value)),
                verb switch
                {
                    "b" => 2,
                    "o" => 8,
                    _ => 16,
                }
            ),
            ("x", string text) => Convert.ToHexStringLower(Encoding.UTF8.GetBytes(text)),
            ("x", ByteString bytes) => Convert.ToHexStringLower(bytes.Span),
            ("X", _) => Clause("x", precision, value, budget).ToUpperInvariant(),
            _ => throw new CelException($"error during formatting: %{verb} does not take a {CelValues.TypeOf(value)}"),
        };

    static string Show(object? value, bool isNested, CelBudget budget)
    {
        budget.Charge(1);
        return value switch
        {
            null => "null",
            bool flag => flag ? "true" : "false",
            string text => isNested ? Quote(text) : text,
            ByteString bytes => isNested ? $"b{Quote(bytes.ToStringUtf8())}" : bytes.ToStringUtf8(),
            double number when isNested => $"{number:F6}",
            long or ulong or double or CelType => $"{value}",
            Timestamp time => isNested ? $"timestamp(\"{TimeFunctions.Format(time)}\")" : TimeFunctions.Format(time),
            Duration span => isNested ? $"duration(\"{TimeFunctions.Format(span)}\")" : TimeFunctions.Format(span),
            IReadOnlyList<object?> list => $"[{string.Join(", ", list.Select(Nested))}]",
            CelMap map =>
                $"{{{string.Join(", ", map.Entries.Select(entry => $"{Nested(entry.Key)}:{Nested(entry.Value)}").Order(StringComparer.Ordinal))}}}",
            _ => throw new CelException($"error during formatting: %s does not take a {CelValues.TypeOf(value)}"),
        };

        string Nested(object? item) => Charged(Show(item, isNested: true, budget), budget);
    }

    static string Charged(string text, CelBudget budget)
    {
        budget.Charge(text.Length / 10);
        return text;
    }

    [GeneratedRegex(@"%(?:\.([0-9]{1,2}))?(.?)")]
    private static partial Regex Clauses();
}
