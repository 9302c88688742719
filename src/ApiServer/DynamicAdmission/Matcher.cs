using Orchestrator.ApiMachinery.Registry;
using Orchestrator.Model.Values;

namespace Orchestrator.ApiServer.DynamicAdmission;

/// <summary>Which requests a webhook, a policy or a binding applies to.</summary>
abstract class Matcher
{
    public Selector NamespaceSelector
    {
        get;
        init => field = value ?? new();
    } = new();
    public Selector ObjectSelector
    {
        get;
        init => field = value ?? new();
    } = new();
    public string MatchPolicy
    {
        get;
        init => field = value ?? "";
    } = "";

    public bool Selects(AdmissionRequest request) =>
        (NamespaceSelector.IsEmpty || request.NamespaceLabels() is not { } labels || NamespaceSelector.Matches(labels))
        && (ObjectSelector.IsEmpty || request.ObjectLabels().Any(ObjectSelector.Matches));

    /// <summary>The version in which a rule takes the request; null if none does.</summary>
    public ResourceDefinition? VersionFor(Rule[] rules, AdmissionRequest request)
    {
        if (rules.Any(rule => rule.Matches(request, request.Kind)))
            return request.Kind;
        return MatchPolicy == "Exact"
            ? null
            : rules.SelectMany(rule => request.Versions.Where(kind => rule.Matches(request, kind))).FirstOrDefault();
    }
}

sealed class MatchResources : Matcher
{
    public Rule[] ResourceRules
    {
        get;
        init => field = value ?? [];
    } = [];
    public Rule[] ExcludeResourceRules
    {
        get;
        init => field = value ?? [];
    } = [];

    public ResourceDefinition? Match(AdmissionRequest request) =>
        (ResourceRules.Length == 0 ? request.Kind : VersionFor(ResourceRules, request)) is { } version
        && VersionFor(ExcludeResourceRules, request) is null
        && Selects(request)
            ? version
            : null;
}

sealed class Rule
{
    public string[] Operations
    {
        get;
        init => field = value ?? [];
    } = [];
    public string[] ApiGroups
    {
        get;
        init => field = value ?? [];
    } = [];
    public string[] ApiVersions
    {
        get;
        init => field = value ?? [];
    } = [];
    public string[] Resources
    {
        get;
        init => field = value ?? [];
    } = [];
    public string[] ResourceNames
    {
        get;
        init => field = value ?? [];
    } = [];
    public string Scope
    {
        get;
        init => field = value ?? "";
    } = "";

    public bool Matches(AdmissionRequest request, ResourceDefinition kind) =>
        Lists(Operations, request.Operation)
        && Lists(ApiGroups, kind.Group)
        && Lists(ApiVersions, kind.Version)
        && Scope != (kind.Namespaced ? "Cluster" : "Namespaced")
        && (ResourceNames.Length == 0 || ResourceNames.Contains(request.Name))
        && Resources
            .Select(each => each.Split('/', 2))
            .Any(parts =>
                Lists([parts[0]], kind.Plural) && Lists([parts.ElementAtOrDefault(1) ?? ""], request.Subresource)
            );

    static bool Lists(ReadOnlySpan<string> patterns, string value) =>
        patterns.Contains("*") || patterns.Contains(value);
}

/// <summary>A label selector whose operators may not have been validated.</summary>
sealed class Selector
{
    public Dictionary<string, string> MatchLabels
    {
        get;
        init => field = value ?? [];
    } = [];
    public Requirement[] MatchExpressions
    {
        get;
        init => field = value ?? [];
    } = [];

    internal bool IsEmpty => MatchLabels.Count == 0 && MatchExpressions.Length == 0;

    // A requirement with an unknown operator exempts nothing from admission.
    LabelSelector Typed =>
        field ??= new()
        {
            MatchLabels = MatchLabels,
            MatchExpressions =
            [
                .. MatchExpressions
                    .Where(each => each.IsKnown)
                    .Select(each => new LabelRequirement
                    {
                        Key = each.Key,
                        Operator = Enum.Parse<LabelOperator>(each.Operator),
                        Values = each.Values ?? [],
                    }),
            ],
        };

    public bool Matches(IReadOnlyDictionary<string, string> labels) => Typed.Matches(labels);
}

sealed record Requirement(string[]? Values, string Key = "", string Operator = "")
{
    internal bool IsKnown => Operator is "In" or "NotIn" or "Exists" or "DoesNotExist";
}
