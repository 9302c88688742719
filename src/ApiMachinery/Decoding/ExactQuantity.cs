using System.Globalization;
using System.Numerics;
using Orchestrator.Model.Values;
using static Orchestrator.Model.Values.QuantitySyntax;

namespace Orchestrator.ApiMachinery.Decoding;

/// <summary>
/// Upstream's rounding and canonical spelling, over a range that a stored <see cref="Quantity"/> can't hold.
/// </summary>
/// <param name="Nanos">The amount in billionths, the smallest unit.</param>
/// <param name="Spelling">The original text, in the cases where upstream keeps it.</param>
public readonly record struct ExactQuantity(BigInteger Nanos, QuantityNotation Notation, string? Spelling = null)
{
    /// <summary>Bounds the length and the exponent, and so the cost of arithmetic. Useful amounts have under 30 digits.</summary>
    const int MaxDigits = 200;

    const int NanosPerUnit = 1_000_000_000;
    const int NanosPerMilli = 1_000_000;

    /// <summary>Null if the text is not a quantity.</summary>
    public static string? Canonicalize(string text) => IsPlainlyCanonical(text) ? text : Parse(text)?.ToString();

    /// <summary>Recognizes the common spellings, such as 250m and 64Mi, without arithmetic.</summary>
    public static bool IsPlainlyCanonical(string text)
    {
        var digits = text.AsSpan().IndexOfAnyExceptInRange('0', '9') is >= 0 and var end ? end : text.Length;
        return digits is >= 1 and <= 3
            && text[0] != '0'
            && text.AsSpan(digits) is "" or "m" or "k" or "M" or "G" or "Ki" or "Mi" or "Gi" or "Ti";
    }

    public static ExactQuantity? Parse(string text)
    {
        text = text.Trim();
        if (
            text.Length > MaxDigits
            || !TryParse(text, out var syntax)
            || syntax.Exponent is < -MaxDigits or > MaxDigits
        )
            return null;
        var whole = syntax.Whole.TrimStart('0') is { Length: > 0 } significant ? significant : "0";
        var fraction = syntax.Fraction;
        var (notation, exponent) = (syntax.Notation, syntax.Exponent);
        var digits = string.Concat(whole, fraction);
        var mantissa = BigInteger.Parse(digits, CultureInfo.InvariantCulture);
        var isBinary = notation == QuantityNotation.BinarySuffix;
        var scale = (isBinary ? 0 : exponent) - fraction.Length;
        var nanos = ScaleRoundingUp(isBinary ? mantissa << exponent : mantissa, scale + 9);
        if (isBinary)
            nanos = BigInteger.Min(nanos, (BigInteger)long.MaxValue * NanosPerUnit);

        // Upstream's test for "already canonical" lets a few other spellings through, such as 01 and 1.500.
        var keepsSpelling = isBinary
            ? fraction.Length == 0 && whole.Length + exponent * 3 / 10 <= 14 && mantissa % 8 != 0
            : digits.Length <= 18
                && scale >= -9
                && scale % 3 == 0
                && digits[0] != '0'
                && !digits.EndsWith("000", StringComparison.Ordinal);
        // Unlike upstream, drop a plus sign: JSON writers escape it by default, and Go's Quantity does not unescape.
        return new(text[0] == '-' ? -nanos : nanos, notation, keepsSpelling && !text.Contains('+') ? text : null);
    }

    /// <summary>Rounds away from zero to thousandths.</summary>
    public ExactQuantity RoundedToMillis() =>
        Nanos % NanosPerMilli == 0
            ? this
            : new(Nanos.Sign * ScaleRoundingUp(BigInteger.Abs(Nanos), -6) * NanosPerMilli, Notation);

    public ExactQuantity Plus(ExactQuantity other) =>
        new(Nanos + other.Nanos, Nanos.IsZero ? other.Notation : Notation);

    public override string ToString()
    {
        if (Spelling is not null)
            return Spelling;
        if (Nanos.IsZero)
            return "0";

        // A binary amount that needs no suffix is decimal from its next parsing on, so it is written that way at once.
        if (Notation == QuantityNotation.BinarySuffix && Nanos % (1024L * NanosPerUnit) == 0)
        {
            var (units, powers) = Factor(Nanos / NanosPerUnit, 1024, BinarySuffixes.Length - 1);
            return $"{units}{BinarySuffixes[powers]}";
        }

        var hasExponent = Notation == QuantityNotation.Exponent;
        var (mantissa, thousands) = Factor(Nanos, 1000, hasExponent ? MaxDigits / 3 : DecimalSuffixes.Length - 1);
        return hasExponent && thousands != 3
            ? $"{mantissa}e{thousands * 3 - 9}"
            : $"{mantissa}{DecimalSuffixes[thousands]}";
    }

    static (BigInteger Remaining, int Count) Factor(BigInteger value, int factor, int maxCount)
    {
        var count = 0;
        for (; count < maxCount && value % factor == 0; count++)
            value /= factor;
        return (value, count);
    }

    static BigInteger ScaleRoundingUp(BigInteger value, int exponent)
    {
        var power = BigInteger.Pow(10, Math.Abs(exponent));
        return exponent >= 0 ? value * power : (value + power - 1) / power;
    }
}
