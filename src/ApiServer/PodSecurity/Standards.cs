namespace Orchestrator.ApiServer.PodSecurity;

/// <summary>Which checks make up each standard: https://kubernetes.io/docs/concepts/security/pod-security-standards/</summary>
static class Standards
{
    /// <summary>In the order in which Kubernetes reports them.</summary>
    /// <remarks>Kubernetes relaxes checks for Windows pods. They would run on Linux here, so nothing is relaxed.</remarks>
    public static List<Violation> Check(this Standard standard, PodJson pod)
    {
        if (standard.Level == Level.Privileged)
            return [];
        var minor = standard.Minor;
        Violation?[] results =
        [
            BaselineChecks.AppArmor(pod),
            RestrictedSince(22) ? null : BaselineChecks.Capabilities(pod),
            BaselineChecks.HostNamespaces(pod),
            RestrictedSince(0) ? null : BaselineChecks.HostPaths(pod),
            BaselineChecks.HostPorts(pod),
            minor >= 34 ? BaselineChecks.ProbeHosts(pod) : null,
            BaselineChecks.Privileged(pod),
            BaselineChecks.ProcMount(pod),
            BaselineChecks.SeLinux(pod, minor),
            minor < 19 ? BaselineChecks.SeccompAnnotations(pod) : null,
            minor < 19 || RestrictedSince(19) ? null : BaselineChecks.Seccomp(pod),
            BaselineChecks.Sysctls(pod, minor),
            BaselineChecks.HostProcess(pod),
            AnnotationChecks.Devices(pod),
            AnnotationChecks.Limits(pod),
            RestrictedSince(8) ? RestrictedChecks.PrivilegeEscalation(pod) : null,
            RestrictedSince(22) ? RestrictedChecks.Capabilities(pod) : null,
            RestrictedSince(0) ? RestrictedChecks.Volumes(pod) : null,
            RestrictedSince(0) ? RestrictedChecks.RunAsNonRoot(pod) : null,
            RestrictedSince(23) ? RestrictedChecks.RunAsUser(pod) : null,
            RestrictedSince(19) ? BaselineChecks.Seccomp(pod) ?? RestrictedChecks.SeccompIsSet(pod) : null,
        ];
        return [.. results.OfType<Violation>()];

        bool RestrictedSince(int version) => standard.Level == Level.Restricted && minor >= version;
    }
}
