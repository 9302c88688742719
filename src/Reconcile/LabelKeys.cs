using Orchestrator.Model.Pods;
using Orchestrator.Model.Values;

namespace Orchestrator.Reconcile;

/// <summary>Merges matchLabelKeys into a new pod's selectors, as kube-apiserver does. Other schedulers rely on it.</summary>
static class LabelKeys
{
    /// <summary>Idempotent.</summary>
    public static Pod Merge(Pod pod)
    {
        var (spec, labels) = (pod.Spec, pod.Metadata.Labels);
        if (spec.Affinity is { } affinity && (HasKeys(affinity.PodAffinity) || HasKeys(affinity.PodAntiAffinity)))
            spec = spec with
            {
                Affinity = affinity with
                {
                    PodAffinity = Rules(affinity.PodAffinity),
                    PodAntiAffinity = Rules(affinity.PodAntiAffinity),
                },
            };
        if (spec.TopologySpreadConstraints.Any(each => each.MatchLabelKeys.Count > 0))
            spec = spec with { TopologySpreadConstraints = [.. spec.TopologySpreadConstraints.Select(Spread)] };
        return ReferenceEquals(spec, pod.Spec) ? pod : pod with { Spec = spec };

        TopologySpreadConstraint Spread(TopologySpreadConstraint each) =>
            each with
            {
                LabelSelector = each.LabelSelector?.Narrowed(each.MatchLabelKeys, LabelOperator.In, labels),
            };

        PodAffinityTerm Term(PodAffinityTerm term) =>
            term with
            {
                LabelSelector = term
                    .LabelSelector?.Narrowed(term.MatchLabelKeys, LabelOperator.In, labels)
                    .Narrowed(term.MismatchLabelKeys, LabelOperator.NotIn, labels),
            };

        PodAffinity? Rules(PodAffinity? rules) =>
            rules is null
                ? null
                : rules with
                {
                    RequiredDuringSchedulingIgnoredDuringExecution =
                    [
                        .. rules.RequiredDuringSchedulingIgnoredDuringExecution.Select(Term),
                    ],
                    PreferredDuringSchedulingIgnoredDuringExecution =
                    [
                        .. rules.PreferredDuringSchedulingIgnoredDuringExecution.Select(each =>
                            each with
                            {
                                PodAffinityTerm = Term(each.PodAffinityTerm),
                            }
                        ),
                    ],
                };
    }

    static bool HasKeys(PodAffinity? rules) =>
        rules?.Terms().Any(term => term.MatchLabelKeys.Count + term.MismatchLabelKeys.Count > 0) == true;
}
