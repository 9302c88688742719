using Orchestrator.Model.Meta;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Manifests.Validation;

/// <summary>Checks a workload's settings, so that none is ignored.</summary>
static class RolloutValidation
{
    const string Name = RolloutAnnotations.OnConfigChange;

    public static void Check(Findings findings, Resource resource)
    {
        if (resource is ReplicaSet && resource.Metadata.Controller() is not null)
            return; // it has a copy of its Deployment's annotations
        if (resource is not (Deployment or StatefulSet or DaemonSet))
            Misplaced(findings, "metadata", resource.Metadata);
        foreach (var name in WorkloadSettings.Of(resource))
        {
            if (resource.Metadata.Annotations.TryGetValue(name, out var value))
                findings.Require(
                    value is "true" or "false",
                    $"metadata.annotations.{name}",
                    $"must be \"true\" or \"false\", not \"{value}\""
                );
        }
    }

    public static void Misplaced(Findings findings, string path, ObjectMeta metadata) =>
        findings.Require(
            !metadata.Annotations.ContainsKey(Name),
            $"{path}.annotations.{Name}",
            "has no effect here; put it in the top-level metadata.annotations of a Deployment, StatefulSet or DaemonSet"
        );
}
