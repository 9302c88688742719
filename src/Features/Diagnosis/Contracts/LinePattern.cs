using System.Buffers;
using System.Text;
using System.Text.RegularExpressions;

namespace Orchestrator.Contracts.Telemetry;

/// <summary>The pattern of a log search. It matches in linear time. Not thread-safe.</summary>
public sealed class LinePattern
{
    public const int MaxLength = 1000;

    static readonly SearchValues<char> Operators = SearchValues.Create(@"\.+*?()|[]{}^$");

    readonly Regex? _regex;
    readonly byte[]? _literal;
    readonly RequiredWords? _words;
    readonly bool _isAnchored;
    char[] _chars = [];

    /// <exception cref="ArgumentException">It is not a pattern, or not one that runs in linear time.</exception>
    public LinePattern(string pattern)
    {
        if (pattern.Length > MaxLength)
            throw new ArgumentException($"the pattern is longer than {MaxLength} characters");
        if (!pattern.AsSpan().ContainsAny(Operators))
        {
            _literal = Encoding.UTF8.GetBytes(pattern);
            _words = _literal is []
                ? null
                : new(
                    [
                        [_literal],
                    ],
                    ignoresCase: false
                );
            return;
        }

        string[] anchors = ["^", "$", @"\A", @"\z", @"\Z"];
        _isAnchored =
            anchors.Any(pattern.Replace("[^", "[", StringComparison.Ordinal).Contains)
            || pattern.Contains(@"\[^", StringComparison.Ordinal);
        try
        {
            _regex = new(
                pattern,
                RegexOptions.NonBacktracking | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
            );
            _words = RequiredWords.Of(pattern);
        }
        catch (NotSupportedException unsupported)
        {
            throw new ArgumentException(
                $"the pattern can't run in linear time; use no backreference, lookaround or large repeat count: {unsupported.Message}"
            );
        }
    }

    public bool IsMatch(ReadOnlySpan<byte> line) => _regex?.IsMatch(Decode(line)) ?? line.IndexOf(_literal) >= 0;

    /// <summary>Lists where those of many log records start that may match. One pass over all is much faster.</summary>
    /// <returns>False if any of them may.</returns>
    public bool TryFindCandidates(ReadOnlySpan<byte> records, List<int> starts)
    {
        starts.Clear();
        _words?.FindLines(records, starts);
        return _words is not null || !(_isAnchored || IsMatch(records));
    }

    ReadOnlySpan<char> Decode(ReadOnlySpan<byte> text)
    {
        if (_chars.Length < text.Length)
            _chars = new char[int.Max(text.Length, 2 * _chars.Length)];
        return _chars.AsSpan(0, Encoding.UTF8.GetChars(text, _chars));
    }
}
