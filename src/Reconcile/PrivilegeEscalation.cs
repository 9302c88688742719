using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile;

/// <summary>Writes <see cref="WorkloadSettings.NoNewPrivileges"/> into a new pod's containers, where every node honours it.</summary>
static class PrivilegeEscalation
{
    public static Pod WithDefault(ClusterState state, Pod pod) =>
        pod.IsLegacy() || !IsForbidden(state, pod, depth: 0) // a legacy pod implies it
            ? pod
            : pod with
            {
                Spec = pod.Spec with
                {
                    InitContainers = [.. pod.Spec.InitContainers.Select(Restricted)],
                    Containers = [.. pod.Spec.Containers.Select(Restricted)],
                },
            };

    // The nearest annotation decides: the pod's, its controller's, or that of the Deployment or CronJob above.
    static bool IsForbidden(ClusterState state, Resource resource, int depth) =>
        resource.Metadata.Annotations.TryGetValue(WorkloadSettings.NoNewPrivileges, out var value) ? value != "false"
        : depth < 2
        && resource.Metadata.Controller() is { } reference
        && state.OwnerOf(resource, reference) is { } owner
        && WorkloadTraits.IsWorkload(owner)
            ? IsForbidden(state, owner, depth + 1)
        : resource.IsLegacy();

    static Container Restricted(Container container) =>
        container.SecurityContext is { Privileged: true } or { AllowPrivilegeEscalation: not null }
            ? container
            : container with
            {
                SecurityContext = (container.SecurityContext ?? new()) with { AllowPrivilegeEscalation = false },
            };
}
