using System.Text;
using Orchestrator.Dockerfiles.Paths;

namespace Orchestrator.Dockerfiles.Planning;

/// <summary>
/// Bounds the work of one plan: a few lines such as <c>ENV A=$A$A</c> would otherwise fill the memory.
/// </summary>
sealed class ExpansionBudget
{
    const long MaxCharacters = 32 << 20;

    long _spent;

    public void Spend(long characters)
    {
        if ((_spent += characters) > MaxCharacters)
            throw new InstructionException($"the file's variables expand to more than {MaxCharacters} characters");
    }

    public bool IsExhausted => _spent > MaxCharacters;
}

/// <summary>Expands the variables of one word and removes its quotes, as a shell would.</summary>
/// <param name="keepsQuotes">For the body of a heredoc, where quotes are ordinary characters.</param>
sealed class Expansion(
    string text,
    Func<string, string?> variable,
    ExpansionBudget budget,
    char escape,
    bool keepsQuotes
)
{
    const int MaxDepth = 32;

    /// <summary>Pattern matching is charged in units of so many steps.</summary>
    const int StepsPerCharacter = 8;

    int _at;
    int _depth;

    public string Run() => ReadUntil(null, keepsEscapes: false);

    string ReadUntil(char? end, bool keepsEscapes)
    {
        if (++_depth > MaxDepth)
            throw new InstructionException($"variables are nested more than {MaxDepth} deep");
        StringBuilder result = new();
        while (_at < text.Length && text[_at] != end)
        {
            var next = text[_at++];
            if (next == '$')
                result.Append(ReadVariable());
            else if (next is '\'' or '"' && !keepsQuotes)
                ReadQuoted(next, result);
            else if (next != escape)
                result.Append(next);
            else if (_at < text.Length)
                result.Append(keepsEscapes ? $"{escape}{text[_at++]}" : $"{text[_at++]}");
        }

        if (end is { } closing && !Take(closing))
            throw Missing(closing);
        _depth--;
        return result.ToString();
    }

    void ReadQuoted(char quote, StringBuilder result)
    {
        while (!Take(quote))
        {
            if (_at == text.Length)
                throw Missing(quote);
            var next = text[_at++];
            if (quote == '"' && next == '$')
                result.Append(ReadVariable());
            else if (quote == '"' && next == escape && (Take('"') || Take('$') || Take(escape)))
                result.Append(text[_at - 1]);
            else
                result.Append(next);
        }
    }

    string ReadVariable()
    {
        var hasBraces = Take('{');
        var name = ReadName();
        if (name.Length == 0)
            return hasBraces ? throw new InstructionException($"${{ needs a variable's name in {Excerpt()}") : "$";
        var value = !hasBraces || Take('}') ? variable(name) ?? "" : ReadModifier(name, variable(name));
        budget.Spend(value.Length);
        return value;
    }

    string ReadName()
    {
        var start = _at;
        var isNumber = _at < text.Length && char.IsDigit(text[_at]);
        if (_at < text.Length && text[_at] is '@' or '*' or '#' or '?' or '-' or '$' or '!')
            return text[start..++_at];
        while (
            _at < text.Length
            && (char.IsDigit(text[_at]) || (!isNumber && (char.IsLetter(text[_at]) || text[_at] == '_')))
        )
            _at++;
        return text[start.._at];
    }

    string ReadModifier(string name, string? value)
    {
        var hasColon = Take(':');
        var set = hasColon && value is "" ? null : value;
        var modifier = _at < text.Length ? text[_at++] : throw Missing('}');
        if (modifier is '-' or '+' or '?')
        {
            var word = ReadUntil('}', keepsEscapes: false);
            return modifier switch
            {
                '-' => set ?? word,
                '+' => set is null ? "" : word,
                _ => set ?? throw new InstructionException($"{name}: {(word.Length > 0 ? word : "needs a value")}"),
            };
        }

        if (hasColon || modifier is not ('#' or '%' or '/'))
            throw new InstructionException(
                $"the modifier {(hasColon ? ":" : "")}{modifier} in {Excerpt()} is not supported"
            );
        var isDoubled = Take(modifier);
        var pattern = ReadUntil(modifier == '/' ? '/' : '}', keepsEscapes: true);
        value ??= "";
        budget.Spend(
            (long)value.Length * (pattern.Length + 1) * (modifier == '/' ? value.Length : 1) / StepsPerCharacter
        );
        var glob = Glob.ForText(pattern);
        return modifier switch
        {
            '#' => value[PrefixLength(glob, value, isDoubled)..],
            '%' => value[..^PrefixLength(glob.Reversed(), string.Concat(value.Reverse()), isDoubled)],
            _ => Replace(value, glob, ReadUntil('}', keepsEscapes: true), isDoubled),
        };
    }

    static int PrefixLength(Glob glob, string value, bool longest) =>
        Math.Max(0, longest ? glob.LongestPrefix(value) : glob.ShortestPrefix(value));

    string Replace(string value, Glob glob, string replacement, bool all)
    {
        StringBuilder result = new();
        for (var at = 0; at < value.Length; )
        {
            if (glob.LongestPrefix(value.AsSpan(at)) is not (> 0 and var length))
            {
                result.Append(value[at++]);
                continue;
            }

            budget.Spend(replacement.Length);
            result.Append(replacement);
            at += length;
            if (!all)
                return result.Append(value.AsSpan(at)).ToString();
        }

        return result.ToString();
    }

    bool Take(char wanted)
    {
        if (_at == text.Length || text[_at] != wanted)
            return false;
        _at++;
        return true;
    }

    InstructionException Missing(char closing) => new($"a closing {closing} is missing in {Excerpt()}");

    string Excerpt() => text.Length <= 60 ? text.Trim() : text[..60].Trim() + "...";
}
