using Orchestrator.Model.Pods;

namespace Orchestrator.ApiServer.PodSecurity;

/// <summary>The baseline standard for our own annotations, which Kubernetes' checks do not know.</summary>
static class AnnotationChecks
{
    static readonly string[] Keys = [NodeAccess.Devices, ProcessLimits.UlimitsAnnotation, ProcessLimits.PidsAnnotation];

    /// <summary>A changed one takes effect when a container restarts.</summary>
    public static bool Differ(Pod one, Pod other) =>
        Keys.Any(key =>
            one.Metadata.Annotations.GetValueOrDefault(key) != other.Metadata.Annotations.GetValueOrDefault(key)
        );

    public static Violation? Devices(PodJson pod) =>
        pod.Annotations[NodeAccess.Devices] is { Exists: true } devices
            ? new("devices", $"{NodeAccess.Devices}={devices.Text}")
            : null;

    /// <summary>Limits on what the container's cgroup does not bound: priorities, the node's core handler, kernel queues.</summary>
    public static Violation? Limits(PodJson pod)
    {
        var limits = ProcessLimits.Read(pod.AnnotationTexts(), static (_, _) => { }); // validation reports them
        return Violation.Of(
            "forbidden limits",
            limits
                .Ulimits.Where(each =>
                    each is { Name: "core" or "msgqueue" or "nice" or "rtprio" or "sigpending", Hard: > 0 }
                )
                .Select(each => $"ulimit {each.Name} must be 0")
                .Append(
                    limits.Pids is -1 or > ProcessLimits.DefaultPids
                        ? $"the pids limit must be at most {ProcessLimits.DefaultPids}"
                        : null
                )
        );
    }
}
