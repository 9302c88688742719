using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orchestrator.Model.Values;

/// <summary>
/// An amount of a resource, as Kubernetes writes it: <c>500m</c>, <c>1.5</c>, <c>64Mi</c>, <c>2G</c>, <c>1e3</c>. Keeps its notation, so that it
/// reads back as it was meant. Source: apimachinery's resource.Quantity serialisation format.
/// </summary>
[JsonConverter(typeof(QuantityConverter))]
public readonly record struct Quantity : IComparable<Quantity>
{
    /// <summary>The largest power of ten that a long holds.</summary>
    const int MaxExponent = 18;

    static readonly (string Suffix, decimal Factor)[] Binary =
        [.. QuantitySyntax.BinarySuffixes.Select((suffix, i) => (suffix, (decimal)(1L << (i * 10))))];

    static readonly (string Suffix, decimal Factor)[] Decimal =
        [.. QuantitySyntax.DecimalSuffixes.Select((suffix, i) => (suffix, PowerOfTen(i * 3 - 9)))];

    /// <summary>The amount in whole units: cores for cpu, bytes for memory.</summary>
    public decimal Value { get; }

    readonly bool _binary;

    Quantity(decimal value, bool binary) => (Value, _binary) = (value, binary);

    public static Quantity FromMillicores(long millicores) => new(millicores / 1000m, binary: false);

    public static Quantity FromBytes(long bytes) => new(bytes, binary: true);

    public static Quantity FromCount(long count) => new(count, binary: false);

    /// <summary>The amount in thousandths, rounded up: millicores for cpu.</summary>
    public long Millis => RoundUp(Value * 1000m);

    /// <summary>The amount in whole units, rounded up: bytes for memory.</summary>
    public long Units => RoundUp(Value);

    /// <summary>Reads a quantity. False for anything Kubernetes would refuse, such as <c>10Gb</c> or <c>1 Gi</c>.</summary>
    public static bool TryParse(string? text, out Quantity quantity)
    {
        quantity = default;
        if (!QuantitySyntax.TryParse(text, out var syntax)
            || syntax is { Notation: QuantityNotation.Exponent, Exponent: < -MaxExponent or > MaxExponent }
            || !decimal.TryParse(syntax.Number, NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number))
            return false;
        var binary = syntax.Notation == QuantityNotation.BinarySuffix;
        var factor = binary ? 1L << syntax.Exponent : PowerOfTen(syntax.Exponent);
        // Either form alone would overflow for some factors.
        if (factor < 1 ? Math.Abs(number) * factor > long.MaxValue : Math.Abs(number) > long.MaxValue / factor) return false;
        quantity = new Quantity(number * factor, binary);
        return true;
    }

    /// <exception cref="FormatException">The text is not a quantity.</exception>
    public static Quantity Parse(string text) =>
        TryParse(text, out var quantity) ? quantity : throw new FormatException($"'{text}' is not a quantity such as 500m, 2 or 64Mi");

    public int CompareTo(Quantity other) => Value.CompareTo(other.Value);

    public bool Equals(Quantity other) => Value == other.Value;

    public override int GetHashCode() => Value.GetHashCode();

    public static bool operator <(Quantity left, Quantity right) => left.Value < right.Value;
    public static bool operator >(Quantity left, Quantity right) => left.Value > right.Value;
    public static bool operator <=(Quantity left, Quantity right) => left.Value <= right.Value;
    public static bool operator >=(Quantity left, Quantity right) => left.Value >= right.Value;
    public static Quantity operator +(Quantity left, Quantity right) => new(left.Value + right.Value, left._binary || right._binary);
    public static Quantity operator -(Quantity left, Quantity right) => new(left.Value - right.Value, left._binary || right._binary);

    /// <summary>The shortest form that loses nothing, in the notation it was written in.</summary>
    public override string ToString()
    {
        if (Value == 0) return "0";
        var units = _binary && decimal.IsInteger(Value) ? Binary : Decimal;
        for (var i = units.Length - 1; i >= 0; i--)
            if (Math.Abs(Value) >= units[i].Factor && Value % units[i].Factor == 0) return Plain(Value / units[i].Factor) + units[i].Suffix;
        return Plain(Math.Ceiling(Value * 1e9m)) + "n";
    }

    static decimal PowerOfTen(int exponent)
    {
        if (exponent < 0) return new decimal(1, 0, 0, isNegative: false, scale: (byte)-exponent);
        var power = 1m;
        for (var i = 0; i < exponent; i++) power *= 10m;
        return power;
    }

    static long RoundUp(decimal value) => (long)Math.Ceiling(Math.Clamp(value, long.MinValue, long.MaxValue));

    static string Plain(decimal value) => decimal.Truncate(value).ToString("0", CultureInfo.InvariantCulture);
}

public sealed class QuantityConverter : JsonConverter<Quantity>
{
    public override Quantity Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var text = reader.TokenType switch
        {
            JsonTokenType.String => reader.GetString(),
            JsonTokenType.Number => System.Text.Encoding.UTF8.GetString(reader.ValueSpan),
            _ => null,
        };
        return Quantity.TryParse(text, out var quantity) ? quantity : throw new JsonException($"'{text}' is not a quantity such as 500m, 2 or 64Mi");
    }

    public override void Write(Utf8JsonWriter writer, Quantity value, JsonSerializerOptions options) => writer.WriteStringValue(value.ToString());
}
