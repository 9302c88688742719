using Orchestrator.Model.Pods;

namespace Orchestrator.Manifests.Validation;

/// <summary>What an ephemeral container may not have, because its pod is placed and set up already.</summary>
static class EphemeralContainerValidation
{
    public static void Check(Findings findings, string path, PodSpec spec)
    {
        findings.Require(
            path == "spec" || spec.EphemeralContainers.Count == 0,
            $"{path}.ephemeralContainers",
            "Forbidden: a template can't have ephemeral containers"
        );
        var all = PodValidation.ContainersOf(path, spec);
        var regular = all[..^spec.EphemeralContainers.Count];
        foreach (var (at, container) in regular)
            findings.Require(
                container.TargetContainerName is null,
                $"{at}.targetContainerName",
                "is only for ephemeral containers"
            );
        foreach (var (at, container) in all[regular.Count..])
        {
            if (container.TargetContainerName is { Length: > 0 } target)
                findings.Require(
                    regular.Exists(each => each.Container.Name == target),
                    $"{at}.targetContainerName",
                    $"there is no container {target} in this pod"
                );
            foreach (var (field, isSet) in Restricted(container))
                findings.Require(!isSet, $"{at}.{field}", "Forbidden: can't be set for an ephemeral container");
        }
    }

    static (string Field, bool IsSet)[] Restricted(Container container) =>
        [
            ("ports", container.Ports.Count > 0),
            ("resources", container.Resources.Requests.Count + container.Resources.Limits.Count > 0),
            ("resizePolicy", container.ResizePolicy.Count > 0),
            ("restartPolicy", container.RestartPolicy is not null),
            ("livenessProbe", container.LivenessProbe is not null),
            ("readinessProbe", container.ReadinessProbe is not null),
            ("startupProbe", container.StartupProbe is not null),
            ("lifecycle", container.Lifecycle is not null),
            .. container.VolumeMounts.Select(
                (mount, i) => ($"volumeMounts[{i}].subPath", $"{mount.SubPath}{mount.SubPathExpr}".Length > 0)
            ),
        ];
}
