using Orchestrator.Compose.Conversion;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Compose;

/// <summary>Finds the services whose routes fail requests while <c>up</c> replaces their pods.</summary>
public static class RouteInterruptions
{
    /// <param name="live">The project's objects and pods before the update.</param>
    /// <param name="isReplaced">Whether a workload gets new pods.</param>
    public static List<string> Of(
        ConvertedProject converted,
        IReadOnlyList<Resource> live,
        Func<ResourceKey, bool> isReplaced
    )
    {
        var wanted = converted.Objects.Select(each => each.Resource).ToList();
        var interrupted = wanted
            .OfType<Deployment>()
            .Where(each => isReplaced(each.Key) && HasGap(each.Spec))
            .Select(ProjectChanges.ServiceOf)
            .Intersect(Routed(wanted))
            .Intersect(Routed(live))
            .Intersect(live.OfType<Pod>().Where(pod => pod.IsReady()).Select(ProjectChanges.ServiceOf))
            .ToHashSet();
        return
        [
            .. converted
                .Services.Select(each => each.Name)
                .Where(name => interrupted.Contains(ComposeNames.LabelValue(name))),
        ];
    }

    static IEnumerable<string?> Routed(IEnumerable<Resource> objects) =>
        objects
            .OfType<Ingress>()
            .Where(each => !each.Metadata.Annotations.ContainsKey(RouteDraft.Blocker))
            .Select(ProjectChanges.ServiceOf);

    /// <summary>Without a probe, a new pod gets requests before it listens.</summary>
    static bool HasGap(DeploymentSpec spec) =>
        spec.Replicas != 0
        && (
            spec.Strategy.Type == DeploymentStrategyType.Recreate
            || spec.Template.Spec.Containers[0] is { ReadinessProbe: null, StartupProbe: null }
            || spec.Strategy.RollingUpdate?.MaxUnavailable?.CountOf(spec.Replicas ?? 1, roundUp: false) >= spec.Replicas
        );
}
