using System.Buffers;
using System.Runtime.Intrinsics;

namespace Orchestrator.Contracts.Telemetry;

/// <summary>
/// Words that each match of a regular expression has, as grep uses them. A search for them in bytes is several times
/// faster than the linear-time matcher. It understands only common syntax, and gives up on all else. Not thread-safe.
/// </summary>
/// <param name="alternatives">A match has all words of one of them.</param>
sealed class RequiredWords(byte[][][] alternatives, bool ignoresCase)
{
    const int MinLength = 2;

    /// <summary>Each is a pass over the text.</summary>
    const int MaxAlternatives = 16,
        MaxWords = 3;

    /// <summary>Makes ASCII letters lower case. That it also joins other bytes only lets more lines through.</summary>
    const byte CaseBit = 0x20;

    static readonly SearchValues<char> RepeatCount = SearchValues.Create("0123456789,");

    byte[] _folded = [];

    /// <param name="pattern">A valid one.</param>
    /// <returns>Null if some alternative has no such word.</returns>
    public static RequiredWords? Of(string pattern)
    {
        var ignoresCase = pattern.StartsWith("(?i)", StringComparison.Ordinal);
        List<List<byte[]>> alternatives =
        [
            [],
        ];
        List<byte> word = [];
        var depth = 0;
        for (var rest = pattern.AsSpan(ignoresCase ? 4 : 0); !rest.IsEmpty; )
        {
            if (TokenLength(rest) is not (> 0 and var length))
                return null;
            var token = rest[..length];
            rest = rest[length..];
            depth += token[0] switch
            {
                '(' => 1,
                ')' => -1,
                _ => 0,
            };
            var isOptional = rest is ['*' or '?' or '{', ..];

            // Without case, k also matches the Kelvin sign.
            if (depth == 0 && !isOptional && LiteralOf(token) is { } literal && !(ignoresCase && literal is 'k' or 'K'))
                word.Add((byte)(literal | (ignoresCase ? CaseBit : 0)));
            else
                EndWord();
            if (depth == 0 && token is "|")
                alternatives.Add([]);
        }

        EndWord();
        return alternatives.Count <= MaxAlternatives && alternatives.TrueForAll(words => words.Count > 0)
            ? new(
                [
                    .. alternatives.Select(words =>
                        words.OrderByDescending(each => each.Length).Take(MaxWords).ToArray()
                    ),
                ],
                ignoresCase
            )
            : null;

        void EndWord()
        {
            if (word.Count >= MinLength)
                alternatives[^1].Add([.. word]);
            word.Clear();
        }
    }

    /// <summary>Adds the start of each line that has the words, in order.</summary>
    public void FindLines(ReadOnlySpan<byte> text, List<int> starts)
    {
        text = ignoresCase ? Fold(text) : text;
        foreach (var words in alternatives)
        {
            for (var start = 0; (start = NextLine(text, start, words)) >= 0; start = EndOf(text, start))
                starts.Add(start);
        }

        if (alternatives.Length == 1)
            return;
        starts.Sort();
        var kept = 0;
        for (var i = 0; i < starts.Count; i++)
        {
            if (kept == 0 || starts[i] != starts[kept - 1])
                starts[kept++] = starts[i];
        }

        starts.RemoveRange(kept, starts.Count - kept);
    }

    /// <summary>Each word in turn skips to its next line, so the rarest sets the pace.</summary>
    static int NextLine(ReadOnlySpan<byte> text, int start, byte[][] words)
    {
        for (int turn = 0, agreed = 0; agreed < words.Length; turn = (turn + 1) % words.Length)
        {
            if (text[start..].IndexOf(words[turn]) is not (>= 0 and var found))
                return -1;
            var skipped = text.Slice(start, found).LastIndexOf((byte)'\n') + 1;
            (start, agreed) = (start + skipped, skipped == 0 ? agreed + 1 : 1);
        }

        return start;
    }

    static int EndOf(ReadOnlySpan<byte> text, int start) =>
        text[start..].IndexOf((byte)'\n') is >= 0 and var length ? start + length + 1 : text.Length;

    /// <summary>Control characters stay, so that lines still end.</summary>
    ReadOnlySpan<byte> Fold(ReadOnlySpan<byte> text)
    {
        if (_folded.Length < text.Length)
            _folded = new byte[int.Max(text.Length, 2 * _folded.Length)];
        var (bit, at) = (Vector128.Create(CaseBit), 0);
        for (; at + Vector128<byte>.Count <= text.Length; at += Vector128<byte>.Count)
        {
            var bytes = Vector128.Create(text[at..]);
            (bytes | (Vector128.GreaterThanOrEqual(bytes, bit) & bit)).CopyTo(_folded.AsSpan(at));
        }

        for (; at < text.Length; at++)
            _folded[at] = text[at] < CaseBit ? text[at] : (byte)(text[at] | CaseBit);
        return _folded.AsSpan(0, text.Length);
    }

    static char? LiteralOf(ReadOnlySpan<char> token) =>
        token switch
        {
            [>= ' ' and <= '~' and var plain] when !".+*?()|{^$".Contains(plain) => plain,
            ['\\', >= ' ' and <= '~' and var escaped] when !char.IsAsciiLetterOrDigit(escaped) => escaped,
            _ => null,
        };

    /// <returns>0 for syntax that it does not know.</returns>
    static int TokenLength(ReadOnlySpan<char> rest) =>
        rest switch
        {
            ['\\', var escaped, ..] => (char.IsLetterOrDigit(escaped) && !"dDwWsSbBAzZt".Contains(escaped))
            || escaped is '<' or '\''
                ? 0
                : 2,
            ['(', '?', ':', ..] => 3,
            ['(', '?', ..] => 0,
            ['[', ..] => ClassLength(rest),
            ['{', ..] when rest[1..].IndexOfAnyExcept(RepeatCount) is > 0 and var count && rest[count + 1] == '}' =>
                count + 2,
            _ => 1,
        };

    static int ClassLength(ReadOnlySpan<char> rest)
    {
        // A bracket in the first place is a member.
        var first = rest is [_, '^', ..] ? 2 : 1;
        for (
            var at = first;
            at < rest.Length && rest[at..] is not (['[', ..] or ['\\', 'c', ..]);
            at += rest[at] == '\\' ? 2 : 1
        )
        {
            if (rest[at] == ']' && at > first)
                return at + 1;
        }

        return 0;
    }
}
