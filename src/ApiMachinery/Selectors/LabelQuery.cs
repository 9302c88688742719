using System.Globalization;
using System.Text.RegularExpressions;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.Model.Values;

namespace Orchestrator.ApiMachinery.Selectors;

/// <summary>
/// The <c>labelSelector</c> of a Kubernetes request: a <see cref="LabelSelectorText"/> whose keys and values must be
/// valid, and which may compare numbers, as in <c>rank>3</c>.
/// </summary>
public sealed partial class LabelQuery
{
    /// <summary>Of a label value, and of a label key without its prefix.</summary>
    const int MaxNameLength = 63;

    /// <summary>A key's prefix is a DNS name.</summary>
    const int MaxPrefixLength = 253;

    readonly List<Requirement> _requirements;

    LabelQuery(List<Requirement> requirements) => _requirements = requirements;

    delegate bool Requirement(IReadOnlyDictionary<string, string> labels);

    public bool IsEmpty => _requirements.Count == 0;

    public static LabelQuery Parse(string text)
    {
        text = text.Replace('\t', ' ').Replace('\r', ' ').Replace('\n', ' ');
        if (text.AsSpan().ContainsAnyExceptInRange(' ', '~') || text.Contains("===", StringComparison.Ordinal))
            throw Unexpected(text);
        return new([.. LabelSelectorText.Parts(text).Select(part => Checked(part.Trim()))]);
    }

    public bool Matches(IReadOnlyDictionary<string, string> labels)
    {
        foreach (var holds in _requirements)
            if (!holds(labels))
                return false;
        return true;
    }

    static Requirement Checked(string part)
    {
        if (part.Split(['<', '>'], StringSplitOptions.TrimEntries) is [var key, var value])
        {
            RequireValid(key, [value]);
            var bound = NumberIn(value) ?? throw Rejected($"the value in {part} must be an integer");
            return part.Contains('>')
                ? labels => NumberIn(labels.GetValueOrDefault(key)) > bound
                : labels => NumberIn(labels.GetValueOrDefault(key)) < bound;
        }

        var requirement = LabelSelectorText.Requirement(part) ?? throw Unexpected(part);
        RequireValid(requirement.Key, requirement.Values);
        if (requirement.Values.Count <= 1)
            return requirement.Holds;
        // A request may list thousands of values.
        var (values, isIn) = (new HashSet<string?>(requirement.Values), requirement.Operator == LabelOperator.In);
        return labels => values.Contains(labels.GetValueOrDefault(requirement.Key)) == isIn;
    }

    static void RequireValid(string key, IReadOnlyList<string> values)
    {
        var slash = key.IndexOf('/');
        if (!IsName(key[(slash + 1)..]) || slash > MaxPrefixLength || (slash >= 0 && !Prefix().IsMatch(key[..slash])))
            throw Rejected($"invalid label key \"{key}\": {NameRule}, after an optional DNS name and '/'");
        if (values.FirstOrDefault(each => each.Length > 0 && !IsName(each)) is { } value)
            throw Rejected($"invalid label value \"{value}\": {NameRule}");
    }

    static string NameRule =>
        $"use at most {MaxNameLength} letters, digits, '-', '_' and '.', with a letter or digit at each end";

    static bool IsName(string text) => text.Length <= MaxNameLength && Name().IsMatch(text);

    static long? NumberIn(string? text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    static ApiException Unexpected(string text) =>
        Rejected($"found '{text}', expected: key, !key, or a key with in, notin, =, ==, !=, > or <");

    static ApiException Rejected(string why) => ApiException.BadRequest($"unable to parse requirement: {why}");

    [GeneratedRegex(@"^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?\z")]
    private static partial Regex Name();

    [GeneratedRegex(@"^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\z")]
    private static partial Regex Prefix();
}
