using System.Globalization;
using System.Text.RegularExpressions;
using Orchestrator.ApiMachinery.Errors;

namespace Orchestrator.ApiMachinery.Selectors;

/// <summary>The <c>labelSelector</c> of a request, such as <c>app=web,tier notin (db,cache),!legacy,rank>3</c>.</summary>
public sealed partial class LabelQuery
{
    /// <summary>Of a label value, and of a label key without its prefix.</summary>
    const int MaxNameLength = 63;

    /// <summary>A key's prefix is a DNS name.</summary>
    const int MaxPrefixLength = 253;

    const string End = "";

    readonly List<Requirement> _requirements;

    LabelQuery(List<Requirement> requirements) => _requirements = requirements;

    public bool IsEmpty => _requirements.Count == 0;

    public static LabelQuery Parse(string text)
    {
        var tokens = new Queue<string>(Token().Matches(text).Select(match => match.Value).Append(End));
        var requirements = new List<Requirement>();
        if (tokens.Peek() != End)
        {
            do requirements.Add(ReadRequirement(tokens));
            while (Skip(tokens, ","));
        }
        return tokens.Peek() == End ? new(requirements) : throw Unexpected(tokens, "',' or the end");
    }

    public bool Matches(IReadOnlyDictionary<string, string> labels)
    {
        foreach (var requirement in _requirements)
            if (!requirement.Accepts(labels.GetValueOrDefault(requirement.Key)))
                return false;
        return true;
    }

    static Requirement ReadRequirement(Queue<string> tokens)
    {
        if (Skip(tokens, "!"))
            return new(ReadKey(tokens), value => value is null);
        var key = ReadKey(tokens);
        if (tokens.Peek() is "," or End)
            return new(key, value => value is not null);
        if (tokens.Peek() is not ("=" or "==" or "!=" or "in" or "notin" or ">" or "<"))
            throw Unexpected(tokens, "in, notin, =, ==, !=, > or <");

        var @operator = tokens.Dequeue();
        if (@operator is ">" or "<")
        {
            var bound = NumberIn(ReadValue(tokens))
                ?? throw Rejected($"the value after {key}{@operator} must be an integer");
            return new(key, @operator == ">" ? value => NumberIn(value) > bound : value => NumberIn(value) < bound);
        }

        var values = @operator is "in" or "notin" ? ReadSet(tokens) : [ReadValue(tokens)];
        return new(key, @operator is "!=" or "notin" ? value => !values.Contains(value) : values.Contains);
    }

    static string ReadKey(Queue<string> tokens)
    {
        if (!IsWord(tokens.Peek()))
            throw Unexpected(tokens, "a label key");
        var key = tokens.Dequeue();
        var slash = key.IndexOf('/');
        if (IsName(key[(slash + 1)..]) && (slash < 0 || (slash <= MaxPrefixLength && Prefix().IsMatch(key[..slash]))))
            return key;
        throw Rejected($"invalid label key \"{key}\": {NameRule}, after an optional DNS name and '/'");
    }

    static HashSet<string?> ReadSet(Queue<string> tokens)
    {
        if (!Skip(tokens, "("))
            throw Unexpected(tokens, "'('");
        var values = new HashSet<string?>();
        do values.Add(ReadValue(tokens));
        while (Skip(tokens, ","));
        return Skip(tokens, ")") ? values : throw Unexpected(tokens, "',' or ')'");
    }

    /// <summary>A value that is left out is the empty one.</summary>
    static string ReadValue(Queue<string> tokens)
    {
        if (!IsWord(tokens.Peek()))
            return "";
        var value = tokens.Dequeue();
        return IsName(value) ? value : throw Rejected($"invalid label value \"{value}\": {NameRule}");
    }

    static string NameRule =>
        $"use at most {MaxNameLength} letters, digits, '-', '_' and '.', with a letter or digit at each end";

    static bool Skip(Queue<string> tokens, string token) => tokens.Peek() == token && tokens.TryDequeue(out _);

    static bool IsWord(string token) => token is [not ('=' or '!' or '(' or ')' or ',' or '<' or '>'), ..];

    static bool IsName(string text) => text.Length <= MaxNameLength && Name().IsMatch(text);

    static long? NumberIn(string? text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    static ApiException Unexpected(Queue<string> tokens, string expected) =>
        Rejected($"found '{tokens.Peek()}', expected: {expected}");

    static ApiException Rejected(string why) => ApiException.BadRequest($"unable to parse requirement: {why}");

    [GeneratedRegex(@"[=!]=|[=!(),<>]|[^=!(),<> \t\r\n]+")]
    private static partial Regex Token();

    [GeneratedRegex(@"^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?\z")]
    private static partial Regex Name();

    [GeneratedRegex(@"^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\z")]
    private static partial Regex Prefix();

    /// <param name="Accepts">Gets the label's value, or null if the object lacks the label.</param>
    sealed record Requirement(string Key, Func<string?, bool> Accepts);
}
