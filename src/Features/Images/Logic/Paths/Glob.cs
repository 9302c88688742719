namespace Orchestrator.Dockerfiles.Paths;

/// <summary>
/// A wildcard pattern. Matching tracks all positions in the pattern at once, so its time is at most the product of the
/// two lengths, whatever the pattern.
/// </summary>
public sealed class Glob
{
    /// <summary>PATH_MAX. It also bounds the stack that matching uses.</summary>
    const int MaxLength = 4096;

    readonly Token[] _tokens;

    Glob(List<Token> tokens) => _tokens = [.. tokens];

    enum Kind
    {
        Literal,
        Class,
        AnyInName,
        Any,
        StarInName,
        Star,

        /// <summary>Makes the two tokens after it optional: "**/" is nothing, or anything and a slash.</summary>
        OptionalDirectories,
    }

    public static bool HasWildcards(string pattern) => pattern.AsSpan().ContainsAny("*?[");

    /// <summary>Go's filepath.Match, with "**" for any number of directories.</summary>
    internal static Glob ForPath(string pattern)
    {
        RequireShort(pattern);
        List<Token> tokens = [];
        for (var at = 0; at < pattern.Length; at++)
        {
            if (pattern.AsSpan(at).StartsWith("**"))
            {
                at += pattern.AsSpan(at).StartsWith("**/") ? 2 : 1;
                // Docker reads a leading "**" before plain text as "ends with".
                var isSuffix = at == 1 && !HasWildcards(pattern[2..]);
                if (at == pattern.Length - 1 || isSuffix)
                    tokens.Add(new(Kind.Star));
                else
                    tokens.AddRange(new(Kind.OptionalDirectories), new(Kind.Star), new(Kind.Literal, '/'));
                continue;
            }

            tokens.Add(
                pattern[at] switch
                {
                    '*' => new(Kind.StarInName),
                    '?' => new(Kind.AnyInName),
                    '[' => ReadClass(pattern, ref at),
                    _ => new(Kind.Literal, ReadCharacter(pattern, ref at)),
                }
            );
        }

        return new Glob(tokens);
    }

    /// <summary>The pattern of <c>${name#pattern}</c>: only * and ? are special, and they match a slash too.</summary>
    internal static Glob ForText(string pattern)
    {
        RequireShort(pattern);
        List<Token> tokens = [];
        for (var at = 0; at < pattern.Length; at++)
        {
            tokens.Add(
                pattern[at] switch
                {
                    '*' => new(Kind.Star),
                    '?' => new(Kind.Any),
                    _ => new(Kind.Literal, ReadCharacter(pattern, ref at)),
                }
            );
        }

        return new Glob(tokens);
    }

    public bool Matches(string text) => LongestPrefix(text) == text.Length;

    /// <summary>Whether it matches the path or one of its parent directories.</summary>
    public bool MatchesOrParent(string path) =>
        Scan(path, length => length == path.Length || path[length] == '/', out _) >= 0;

    /// <summary>False if it matches nothing below this directory.</summary>
    public bool CanMatchBelow(string directory)
    {
        Scan(directory + "/", static _ => false, out var isAlive);
        return isAlive;
    }

    /// <summary>The length of the longest prefix that matches; -1 for none.</summary>
    internal int LongestPrefix(ReadOnlySpan<char> text) => Scan(text, null, out _);

    /// <summary>The length of the shortest prefix that matches; -1 for none.</summary>
    internal int ShortestPrefix(ReadOnlySpan<char> text) => Scan(text, static _ => true, out _);

    /// <summary>The text pattern that matches the reversed text.</summary>
    internal Glob Reversed() => new([.. Enumerable.Reverse(_tokens)]);

    /// <param name="accepts">Picks the first matching prefix by its length; null takes the longest.</param>
    int Scan(ReadOnlySpan<char> text, Func<int, bool>? accepts, out bool isAlive)
    {
        Span<bool> current = stackalloc bool[_tokens.Length + 1];
        Span<bool> next = stackalloc bool[_tokens.Length + 1];
        current[0] = isAlive = true;
        var longest = -1;
        for (var length = 0; isAlive; length++)
        {
            for (var i = 0; i < _tokens.Length; i++)
            {
                if (!current[i] || _tokens[i].Kind < Kind.StarInName)
                    continue;
                current[i + 1] = true;
                if (_tokens[i].Kind == Kind.OptionalDirectories)
                    current[i + 3] = true;
            }

            if (current[^1] && accepts is null)
                longest = length;
            else if (current[^1] && accepts?.Invoke(length) == true)
                return length;
            if (length == text.Length)
                break;
            next.Clear();
            isAlive = false;
            for (var i = 0; i < _tokens.Length; i++)
            {
                if (current[i] && _tokens[i].Takes(text[length]))
                    isAlive = next[_tokens[i].Kind < Kind.StarInName ? i + 1 : i] = true;
            }

            next.CopyTo(current);
        }

        return longest;
    }

    static Token ReadClass(string pattern, ref int at)
    {
        var isNegated = pattern.AsSpan(at).StartsWith("[^");
        List<(char, char)> ranges = [];
        for (at += isNegated ? 2 : 1; at < pattern.Length && pattern[at] != ']'; at++)
        {
            var low = ReadCharacter(pattern, ref at);
            var high = low;
            if (at + 2 < pattern.Length && pattern[at + 1] == '-' && pattern[at + 2] != ']')
            {
                at += 2;
                high = ReadCharacter(pattern, ref at);
            }

            ranges.Add((low, high));
        }

        return at < pattern.Length && ranges.Count > 0
            ? new(Kind.Class, Ranges: [.. ranges], IsNegated: isNegated)
            : throw new InstructionException(
                $"the pattern \"{pattern}\" has an empty or unclosed [...]; write [[] for a literal ["
            );
    }

    static char ReadCharacter(string pattern, ref int at) =>
        pattern[at] != '\\' || ++at < pattern.Length
            ? pattern[at]
            : throw new InstructionException($"the pattern \"{pattern}\" ends with a backslash");

    static void RequireShort(string pattern)
    {
        if (pattern.Length > MaxLength)
            throw new InstructionException($"a pattern is longer than {MaxLength} characters");
    }

    readonly record struct Token(
        Kind Kind,
        char Literal = '\0',
        (char Low, char High)[]? Ranges = null,
        bool IsNegated = false
    )
    {
        public bool Takes(char next) =>
            Kind switch
            {
                Kind.Literal => next == Literal,
                Kind.Class => next != '/' && IsInRanges(next) != IsNegated,
                Kind.AnyInName or Kind.StarInName => next != '/',
                Kind.Any or Kind.Star => true,
                Kind.OptionalDirectories => false,
            };

        bool IsInRanges(char next) => Array.Exists(Ranges ?? [], range => next >= range.Low && next <= range.High);
    }
}
