using Orchestrator.Model.Pods;

namespace Orchestrator.Manifests.Validation;

/// <summary>The rules of pods with users of their own (<c>hostUsers: false</c>). Source: KEP-127.</summary>
static class PodUsersValidation
{
    /// <summary>The highest user or group that such a pod has.</summary>
    const long Highest = 65535;

    public static void Check(Findings findings, string path, PodSpec spec)
    {
        findings.Require(!spec.HostNetwork && !spec.HostPid, $"{path}.hostUsers", "false can't be combined with hostNetwork or hostPID");
        if (spec.SecurityContext is { } context)
        {
            Number(findings, $"{path}.securityContext.runAsUser", context.RunAsUser);
            Number(findings, $"{path}.securityContext.runAsGroup", context.RunAsGroup);
            Number(findings, $"{path}.securityContext.fsGroup", context.FsGroup);
            for (var i = 0; i < context.SupplementalGroups.Count; i++) Number(findings, $"{path}.securityContext.supplementalGroups[{i}]", context.SupplementalGroups[i]);
        }

        foreach (var (at, container) in PodValidation.ContainersOf(path, spec))
        {
            Number(findings, $"{at}.securityContext.runAsUser", container.SecurityContext?.RunAsUser);
            Number(findings, $"{at}.securityContext.runAsGroup", container.SecurityContext?.RunAsGroup);
        }
    }

    static void Number(Findings findings, string path, long? id) =>
        findings.Require(id is null or <= Highest, path, $"must be at most {Highest}, the size of a pod's user namespace with hostUsers: false");
}
