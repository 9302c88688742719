using System.Collections.Immutable;
using System.Globalization;

namespace Orchestrator.Model.Values;

public enum QuantityNotation
{
    DecimalSuffix,
    BinarySuffix,
    Exponent,
}

/// <summary>The parts of a quantity's text. Its range is up to the number type that is made of them.</summary>
public readonly ref struct QuantitySyntax
{
    /// <summary>Powers of 1000, from a billionth.</summary>
    public static ImmutableArray<string> DecimalSuffixes { get; } = ["n", "u", "m", "", "k", "M", "G", "T", "P", "E"];

    /// <summary>Powers of 1024, from 1.</summary>
    public static ImmutableArray<string> BinarySuffixes { get; } = ["", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"];

    /// <summary>All before the suffix. Kubernetes allows it to have no digits.</summary>
    public ReadOnlySpan<char> Number { get; private init; }

    public ReadOnlySpan<char> Whole { get; private init; }

    public ReadOnlySpan<char> Fraction { get; private init; }

    public QuantityNotation Notation { get; private init; }

    /// <summary>Of 2 for a binary suffix, otherwise of 10.</summary>
    public int Exponent { get; private init; }

    public static bool TryParse(ReadOnlySpan<char> text, out QuantitySyntax syntax)
    {
        syntax = default;
        var end = text is ['+' or '-', ..] ? 1 : 0;
        var whole = LeadingDigits(text[end..]);
        end += whole.Length;
        var fraction = text[end..] is ['.', ..] ? LeadingDigits(text[++end..]) : [];
        end += fraction.Length;
        if (text.IsEmpty || ParseSuffix(text[end..]) is not var (notation, exponent))
            return false;
        syntax = new()
        {
            Number = text[..end],
            Whole = whole,
            Fraction = fraction,
            Notation = notation,
            Exponent = exponent,
        };
        return true;
    }

    static (QuantityNotation Notation, int Exponent)? ParseSuffix(ReadOnlySpan<char> suffix)
    {
        for (var i = 0; i < DecimalSuffixes.Length; i++)
            if (suffix.SequenceEqual(DecimalSuffixes[i]))
                return (QuantityNotation.DecimalSuffix, i * 3 - 9);
        for (var i = 1; i < BinarySuffixes.Length; i++)
            if (suffix.SequenceEqual(BinarySuffixes[i]))
                return (QuantityNotation.BinarySuffix, i * 10);
        return
            suffix is ['e' or 'E', .., >= '0' and <= '9']
            && int.TryParse(suffix[1..], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var exponent)
            ? (QuantityNotation.Exponent, exponent)
            : null;
    }

    static ReadOnlySpan<char> LeadingDigits(ReadOnlySpan<char> text) =>
        text.IndexOfAnyExceptInRange('0', '9') is >= 0 and var end ? text[..end] : text;
}
