using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Schema;
using Orchestrator.Model.Values;

namespace Orchestrator.Model.Scheduling;

/// <summary>
/// The most that the objects of a namespace may use together. Source: Kubernetes core/v1 ResourceQuota.
/// </summary>
public sealed record ResourceQuota() : Resource<ResourceQuotaSpec, ResourceQuotaStatus>("v1", KindName)
{
    public const string KindName = "ResourceQuota";
}

public sealed record ResourceQuotaSpec : Extensible
{
    /// <summary>By name: pods, limits.cpu, requests.storage, services, count/jobs.batch and so on.</summary>
    public IReadOnlyDictionary<string, Quantity> Hard { get; init => field = value ?? ResourceNames.None; } = ResourceNames.None;

    /// <summary>Only objects in all of these scopes count.</summary>
    [Added]
    public IReadOnlyList<QuotaScope> Scopes { get; init => field = value ?? []; } = [];

    [Added]
    public ScopeSelector? ScopeSelector { get; init; }

    /// <summary>Scopes and selector in one form.</summary>
    public IEnumerable<ScopeRequirement> Requirements() => Scopes
        .Select(scope => new ScopeRequirement { ScopeName = scope, Operator = LabelOperator.Exists })
        .Concat(ScopeSelector?.MatchExpressions ?? []);
}

public enum QuotaScope
{
    /// <summary>Pods with activeDeadlineSeconds.</summary>
    Terminating,
    NotTerminating,
    BestEffort,
    NotBestEffort,
    PriorityClass,

    /// <summary>Pods with an affinity term that names or selects namespaces.</summary>
    CrossNamespacePodAffinity,

    /// <summary>The one scope of claims.</summary>
    VolumeAttributesClass,
}

public sealed record ScopeSelector : Extensible
{
    public IReadOnlyList<ScopeRequirement> MatchExpressions { get; init => field = value ?? []; } = [];
}

public sealed record ScopeRequirement : Extensible
{
    public required QuotaScope ScopeName { get; init; }

    public required LabelOperator Operator { get; init; }

    public IReadOnlyList<string> Values { get; init => field = value ?? []; } = [];
}

public sealed record ResourceQuotaStatus : Extensible
{
    public IReadOnlyDictionary<string, Quantity> Hard { get; init => field = value ?? ResourceNames.None; } =
        ResourceNames.None;

    public IReadOnlyDictionary<string, Quantity> Used { get; init => field = value ?? ResourceNames.None; } =
        ResourceNames.None;
}
