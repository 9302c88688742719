using System.Globalization;
using System.Text;

namespace Orchestrator.Runtime.Systemd;

/// <summary>A value for D-Bus: its type as a signature, what writes it, and the number that it is, if it is one.</summary>
sealed record BusValue(string Type, Action<BusWriter> Write, decimal? Number = null);

/// <summary>
/// Reads values in GVariant's text format (docs.gtk.org/glib/gvariant-text-format.html): true, uint64 5, 'text', ['a', 'b'] and @as [] are what properties of units are made of. Tuples, dictionaries,
/// variants, octal numbers and escapes by number are not read.
/// </summary>
ref struct VariantText
{
    const char End = '\0';
    const string Simple = "bynqiuxtdsog"; // types of one value

    static readonly (string Name, string Type, int Bytes, decimal Least, decimal Most)[] Numbers =
    [
        ("byte", "y", sizeof(byte), byte.MinValue, byte.MaxValue),
        ("int16", "n", sizeof(short), short.MinValue, short.MaxValue),
        ("uint16", "q", sizeof(ushort), ushort.MinValue, ushort.MaxValue),
        ("int32", "i", sizeof(int), int.MinValue, int.MaxValue),
        ("uint32", "u", sizeof(uint), uint.MinValue, uint.MaxValue),
        ("int64", "x", sizeof(long), long.MinValue, long.MaxValue),
        ("uint64", "t", sizeof(ulong), ulong.MinValue, ulong.MaxValue),
    ];

    readonly string _text;
    int _at;

    VariantText(string text) => _text = text;

    /// <exception cref="FormatException">The text is no such value.</exception>
    public static BusValue Read(string text)
    {
        var reader = new VariantText(text);
        var value = reader.Value(null);
        return reader.Next() == End ? value : throw new FormatException($"'{text}' has trailing text");
    }

    /// <param name="type">What it is to be; null: what it looks like.</param>
    /// <param name="isSaid">Whether the text has said a type for it.</param>
    BusValue Value(string? type, bool isSaid = false)
    {
        var next = Next();
        if (next == '[') return Array(type ?? "");
        if (next is '\'' or '"') return Text(type ?? "s");
        var word = Word();
        if (word is "true" or "false") return type is null or "b" ? new BusValue("b", value => value.Bool(word == "true")) : throw Wrong(word);
        if (TypeNamed(word) is { } named) return isSaid ? throw Wrong(word) : Value(named, isSaid: true);
        return type == "d" || type is null && word.Contains('.') ? Double(word) : Whole(word, type ?? "i");
    }

    static string? TypeNamed(string word) => word switch
    {
        ['@', .. var type] => type,
        "boolean" => "b",
        "double" => "d",
        "string" => "s",
        "objectpath" => "o",
        "signature" => "g",
        _ => Numbers.FirstOrDefault(number => number.Name == word).Type,
    };

    BusValue Array(string type)
    {
        if (type is not ("" or ['a', _])) throw Wrong(_text);
        var element = type.Length == 0 ? null : type[1..];
        var values = new List<BusValue>();
        for (_at++; Next() != ']'; values.Add(Value(element)))
        {
            if (values.Count > 0 && Take() != ',') throw Wrong(_text);
            if (Next() == '[') throw new FormatException("nested arrays are not supported");
            element ??= values.FirstOrDefault()?.Type;
        }

        _at++;
        element ??= values.FirstOrDefault()?.Type ?? throw new FormatException("an empty array needs a type, such as @as []");
        if (!Simple.Contains(element, StringComparison.Ordinal) || values.Exists(value => value.Type != element)) throw Wrong(_text);
        return new("a" + element, value => value.Array(Alignment(element), array => values.ForEach(each => each.Write(array))));
    }

    // D-Bus specification, "Marshaling".
    static int Alignment(string type) => type switch
    {
        "g" => 1,
        "d" => sizeof(double),
        _ => Numbers.FirstOrDefault(number => number.Type == type).Bytes is var bytes and not 0 ? bytes : sizeof(uint),
    };

    BusValue Text(string type)
    {
        var (quote, text) = (Take(), new StringBuilder());
        for (var next = Take(); next != quote; next = Take())
        {
            text.Append(next != '\\' ? next : Take() switch
            {
                'a' => '\a',
                'b' => '\b',
                'f' => '\f',
                'n' => '\n',
                'r' => '\r',
                't' => '\t',
                'v' => '\v',
                'u' or 'U' => throw Wrong(_text),
                var itself => itself,
            });
        }

        var whole = text.ToString();
        return type switch
        {
            "s" or "o" => new(type, value => value.String(whole)),
            "g" => new(type, value => value.Signature(whole)),
            _ => throw Wrong(whole),
        };
    }

    static BusValue Double(string word)
    {
        const double most = 1e18; // of what a number of seconds or bytes may be
        return double.TryParse(word, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && Math.Abs(number) < most
            ? new BusValue("d", value => value.UInt64(BitConverter.DoubleToUInt64Bits(number)), (decimal)number) : throw Wrong(word);
    }

    static BusValue Whole(string word, string type)
    {
        var (_, _, bytes, least, most) = Numbers.FirstOrDefault(each => each.Type == type);
        var isNegative = word.StartsWith('-');
        var digits = isNegative || word.StartsWith('+') ? word[1..] : word;
        ulong? size = digits switch
        {
            ['0', 'x', .. var hexadecimal] => ulong.TryParse(hexadecimal, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var read) ? read : null,
            ['0', _, ..] => null, // octal
            _ => ulong.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var read) ? read : null,
        };
        if (bytes == 0 || size is not { } absolute) throw Wrong(word);
        var number = isNegative ? -(decimal)absolute : absolute;
        if (number < least || number > most) throw Wrong(word);
        var bits = isNegative ? (ulong)(long)number : absolute; // two's complement: what is written of it is its lower part
        return new(type, value => Write(value, bits, bytes), number);
    }

    static void Write(BusWriter value, ulong bits, int bytes)
    {
        switch (bytes)
        {
            case sizeof(byte): value.Byte((byte)bits); break;
            case sizeof(ushort): value.UInt16((ushort)bits); break;
            case sizeof(uint): value.UInt32((uint)bits); break;
            default: value.UInt64(bits); break;
        }
    }

    /// <summary>The next character that is no space, which stays.</summary>
    char Next()
    {
        while (_at < _text.Length && char.IsWhiteSpace(_text[_at])) _at++;
        return _at < _text.Length ? _text[_at] : End;
    }

    char Take() => _at < _text.Length && _text[_at] != End ? _text[_at++] : throw new FormatException($"'{_text}' ends too early");

    string Word()
    {
        var start = _at;
        while (_at < _text.Length && !char.IsWhiteSpace(_text[_at]) && _text[_at] is not (',' or ']')) _at++;
        return _text[start.._at];
    }

    static FormatException Wrong(string what) => new($"'{what}' is not a value of its type");
}
