using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Manifests.Validation;

/// <summary>Checks the annotation that chooses automatic failover, so that it is never ignored.</summary>
static class FailoverValidation
{
    const string Name = AutomaticFailover.Annotation;
    const string Misplaced = "has no effect here; put it on a StatefulSet or on its pod template";

    public static void Check(Findings findings, Resource resource)
    {
        if (resource is Pod || !WorkloadTraits.IsWorkload(resource))
            return; // a pod has a copy of its template's annotations
        findings.Require(
            resource is StatefulSet || !resource.Metadata.Annotations.ContainsKey(Name),
            $"metadata.annotations.{Name}",
            Misplaced
        );
        if (WorkloadTraits.TemplateOf(resource)?.Metadata.Annotations.GetValueOrDefault(Name) is { } value)
            findings.Require(
                resource is StatefulSet && value is "true" or "false",
                $"spec.template.metadata.annotations.{Name}",
                resource is StatefulSet ? $"must be \"true\" or \"false\", not \"{value}\"" : Misplaced
            );
    }
}
