using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Schema;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Values;

namespace Orchestrator.Model.Scheduling;

/// <summary>Which objects a quota counts. Source: Kubernetes, "Quota Scopes".</summary>
public static class QuotaScopes
{
    public static bool Match(ClusterState state, ResourceQuota quota, Resource resource) =>
        quota.Spec is { Scopes: [], ScopeSelector: null }
        || quota.Spec.Requirements().All(each => Holds(state, each, resource));

    static bool Holds(ClusterState state, ScopeRequirement requirement, Resource resource) =>
        resource switch
        {
            Pod { Spec: var spec } => requirement.ScopeName switch
            {
                QuotaScope.Terminating => spec.ActiveDeadlineSeconds is not null,
                QuotaScope.NotTerminating => spec.ActiveDeadlineSeconds is null,
                QuotaScope.BestEffort => Quality.Of(spec) == QosClass.BestEffort,
                QuotaScope.NotBestEffort => Quality.Of(spec) != QosClass.BestEffort,
                QuotaScope.PriorityClass => Selects(requirement, ClassOf(state, spec)),
                QuotaScope.CrossNamespacePodAffinity => CrossesNamespaces(spec.Affinity?.PodAffinity)
                    || CrossesNamespaces(spec.Affinity?.PodAntiAffinity),
                QuotaScope.VolumeAttributesClass => false,
            },
            PersistentVolumeClaim claim => requirement.ScopeName == QuotaScope.VolumeAttributesClass
                && Selects(requirement, claim.Spec.ExtensionText("volumeAttributesClassName")),
            _ => false,
        };

    // Upstream's admission writes the name of the default class into the pod.
    static string? ClassOf(ClusterState state, PodSpec spec) =>
        spec.PriorityClassName is { Length: > 0 } name
            ? name
            : state
                .All<PriorityClass>(PriorityClass.KindName)
                .Where(each => each.GlobalDefault)
                .MaxBy(each => each.Value)
                ?.Name;

    static bool Selects(ScopeRequirement requirement, string? value) =>
        requirement.Operator switch
        {
            LabelOperator.In => value is not null && requirement.Values.Contains(value),
            LabelOperator.NotIn => value is null || !requirement.Values.Contains(value),
            LabelOperator.Exists => value is not null,
            LabelOperator.DoesNotExist => value is null,
        };

    static bool CrossesNamespaces(PodAffinity? affinity) =>
        affinity?.Terms().Any(term => term.Namespaces.Count > 0 || term.NamespaceSelector is not null) == true;
}
