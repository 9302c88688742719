using System.Text.Json.Nodes;
using Orchestrator.Manifests;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Compose.Deploy;

/// <summary>An image that has to be on a node before a release is applied, because a pod there stops first.</summary>
/// <param name="Node">Null if the service moves, so that any node of its new placement will do.</param>
/// <param name="PodSpec">Of the new pods.</param>
public sealed record EarlyPull(string Service, string Image, string? Node, JsonNode? PodSpec)
{
    /// <summary>Only ready pods count: the others serve nothing, and their node may be lost.</summary>
    public static List<EarlyPull> Of(
        IEnumerable<ManifestObject> manifests,
        IReadOnlyList<Resource> live,
        IReadOnlyList<Pod> pods
    ) =>
        [
            .. (
                from wanted in manifests
                where StopsFirst(wanted.Resource)
                let service = ProjectChanges.ServiceOf(wanted.Resource)
                let image = ProjectChanges.PodSpecOf(wanted.Resource)?.Containers[0].Image
                where service is not null && image is not null
                let spec = SpecOf(wanted.Written)
                let moves = live.Any(each =>
                    each.Key == wanted.Resource.Key && Moves(SpecOf(ProjectChanges.AppliedOf(each)), spec)
                )
                from pod in pods
                where ProjectChanges.ServiceOf(pod) == service && pod.IsReady() && !pod.IsBeingDeleted()
                where !ProjectChanges.IsOneOff(pod) && !ReleaseAssets.IsSame(pod.Spec.Containers[0].Image, image)
                select new EarlyPull(service, image, moves ? null : pod.Spec.NodeName, spec)
            ).DistinctBy(each => (each.Image, each.Node)),
        ];

    static bool StopsFirst(Resource workload) =>
        workload is StatefulSet or DaemonSet or Deployment { Spec.Strategy.Type: DeploymentStrategyType.Recreate }
        || (workload as Deployment)?.Spec.Strategy?.RollingUpdate?.MaxSurge?.CountOf(1, roundUp: true) == 0;

    static JsonNode? SpecOf(JsonNode? workload) => workload?["spec"]?["template"]?["spec"];

    static bool Moves(JsonNode? before, JsonNode? after) =>
        before is not null
        && !(
            JsonNode.DeepEquals(before["nodeSelector"], after?["nodeSelector"])
            && JsonNode.DeepEquals(before["affinity"]?["nodeAffinity"], after?["affinity"]?["nodeAffinity"])
        );
}
