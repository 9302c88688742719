using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Orchestrator.Manifests.Text;

/// <summary>What a YAML scalar means to kubectl, which reads YAML 1.1 without its times and base-60 numbers.</summary>
static partial class Scalars
{
    const string TagPrefix = "tag:yaml.org,2002:";

    static readonly HashSet<string> Nulls = ["", "~", "null", "Null", "NULL"];
    static readonly HashSet<string> Trues = new(["true", "yes", "on", "y"], StringComparer.OrdinalIgnoreCase);
    static readonly HashSet<string> Falses = new(["false", "no", "off", "n"], StringComparer.OrdinalIgnoreCase);

    /// <exception cref="YamlSyntaxException">Binary data is not base64.</exception>
    public static ScalarNode Resolve(Place place, YamlEvent scalar)
    {
        var text = scalar.Value;
        if (scalar.Tag == TagPrefix + "binary")
            return Base64.IsValid(text)
                ? new(place, Encoding.UTF8.GetString(Convert.FromBase64String(text)), ScalarKind.Text)
                : throw new YamlSyntaxException(scalar, "a value tagged !!binary must be base64");
        var isTyped =
            scalar.Tag is TagPrefix + "int" or TagPrefix + "float" or TagPrefix + "bool" or TagPrefix + "null";
        return new(place, text, isTyped || scalar is { Tag: null, IsPlain: true } ? KindOf(text) : ScalarKind.Text);
    }

    public static ScalarKind KindOf(string plain) =>
        Nulls.Contains(plain) ? ScalarKind.Null
        : Trues.Contains(plain) || Falses.Contains(plain) ? ScalarKind.Boolean
        : IntegerOf(plain) is not null ? ScalarKind.Integer
        : FloatOf(plain) is not null ? ScalarKind.Float
        : ScalarKind.Text;

    /// <summary>
    /// Whether a field that takes a string accepts this without quotes: spellings such as <c>oN</c>, which kubectl
    /// reads as strings, and numbers such as <c>0x1F</c> or <c>1_000</c>, which released programs did.
    /// </summary>
    public static bool CanBeString(ScalarNode scalar) =>
        scalar.Kind switch
        {
            ScalarKind.Text => true,
            ScalarKind.Boolean => scalar.Text[1..].Any(char.IsUpper) && scalar.Text.Any(char.IsLower),
            ScalarKind.Integer or ScalarKind.Float => !CommonNumber().IsMatch(scalar.Text),
            ScalarKind.Null => false,
        };

    public static bool BooleanOf(string plain) => Trues.Contains(plain);

    /// <summary>The value of an integer, or of a float without a fraction, such as Helm's <c>1e+06</c>.</summary>
    public static long? WholeNumberOf(ScalarNode scalar) =>
        scalar.Kind switch
        {
            ScalarKind.Integer => IntegerOf(scalar.Text),
            ScalarKind.Float when FloatOf(scalar.Text) is { } number and > long.MinValue and < long.MaxValue =>
                double.IsInteger(number) ? (long)number : null,
            _ => null,
        };

    /// <summary>Null if it is no finite number.</summary>
    public static double? FloatOf(string plain) =>
        Digits(plain) is { } text
        && Float().IsMatch(text)
        && double.Parse(text, CultureInfo.InvariantCulture) is var number
        && double.IsFinite(number)
            ? number
            : null;

    /// <summary>Null if it is no integer of 64 bits. A leading zero means octal, as file modes are written.</summary>
    static long? IntegerOf(string plain)
    {
        if (Digits(plain) is not { } text)
            return null;
        var digits = text.AsSpan(text[0] is '+' or '-' ? 1 : 0);
        var (radix, prefix) = digits switch
        {
            ['0', 'x' or 'X', ..] => (16, 2),
            ['0', 'o' or 'O', ..] => (8, 2),
            ['0', 'b' or 'B', ..] => (2, 2),
            ['0', ..] => (8, 0),
            _ => (10, 0),
        };
        Int128 value = 0;
        foreach (var digit in digits[prefix..])
        {
            var number = "0123456789abcdef".IndexOf(char.ToLowerInvariant(digit), StringComparison.Ordinal);
            if (number < 0 || number >= radix || value > long.MaxValue)
                return null;
            value = (value * radix) + number;
        }

        value = text[0] == '-' ? -value : value;
        return digits.Length > prefix && value >= long.MinValue && value <= long.MaxValue ? (long)value : null;
    }

    /// <summary>Without underscores; null if it does not start like a number.</summary>
    static string? Digits(string plain) =>
        plain is [(>= '0' and <= '9') or '+' or '-' or '.', ..]
            ? plain.Replace("_", "", StringComparison.Ordinal)
            : null;

    [GeneratedRegex(@"^[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?\z")]
    private static partial Regex Float();

    [GeneratedRegex(@"^(0o[0-7]+|[-+.0-9eE]*[0-9])\z")]
    private static partial Regex CommonNumber();
}
