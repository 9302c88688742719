using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Model.Nodes;

/// <summary>What a node with containerd can't run. The scheduler and the agent apply the same rules.</summary>
public static class CriSupport
{
    public const string VersionPrefix = "containerd://";

    /// <summary>The agent's loops that fail while containerd is down, or misconfigured.</summary>
    public const string WatchLoop = "containerd watch",
        SetupLoop = "containerd setup";

    static readonly string[] Annotations =
    [
        ProcessLimits.UlimitsAnnotation,
        ProcessLimits.PidsAnnotation,
        NodeAccess.Devices,
        ContainerAnnotations.NetworkOf,
    ];

    public static bool UsesCri(this Node node) =>
        node.Status.NodeInfo.ContainerRuntimeVersion?.StartsWith(VersionPrefix, StringComparison.Ordinal) == true;

    /// <summary>Whether its agent reports that containerd can't start pods.</summary>
    public static bool IsDown(Node node) =>
        node.Status.Conditions.Find(HostConditions.AgentLoopFailed)?.Message is { } failed
        && (
            failed.Contains(WatchLoop, StringComparison.Ordinal) || failed.Contains(SetupLoop, StringComparison.Ordinal)
        );

    /// <summary>Why the pod can't run on containerd; null if it can.</summary>
    /// <param name="hasMovableVolumes">Whether other nodes reach all its claims.</param>
    public static string? Obstacle(Pod pod, bool hasMovableVolumes) =>
        Unsupported(pod, hasMovableVolumes) is { } feature ? $"containerd does not support {feature}" : null;

    static string? Unsupported(Pod pod, bool hasMovableVolumes)
    {
        if (
            pod.Metadata.Controller()?.Kind == StatefulSet.KindName
            && AutomaticFailover.CanMove(pod, hasMovableVolumes)
        )
            return $"the fence of automatic failover; annotate the template {AutomaticFailover.Annotation}=false";
        if (DockerRestart.Of(pod) is { KeepsFiles: true } || pod.IsHeldBefore(ContainerControl.Start))
            return "the container lifecycle of Compose";
        if (pod.Spec.HostUsers == false)
            return "hostUsers: false";
        if (pod.Spec.SecurityContext?.SupplementalGroupsPolicy == SupplementalGroupsPolicy.Strict)
            return "supplementalGroupsPolicy: Strict";
        if (pod.Spec.AllContainers().SelectMany(each => each.VolumeMounts).Any(mount => mount.IsRecursivelyReadOnly()))
            return "recursiveReadOnly";
        if (pod.Spec.Volumes.Any(volume => !VolumeOptions.Of(pod, volume.Name).All(VolumeOptions.IsForNfs)))
            return $"the annotation {VolumeOptions.Annotation}";
        return Array.Find(Annotations, pod.Metadata.Annotations.ContainsKey) is { } key
            ? $"the annotation {key}"
            : null;
    }
}
