namespace Orchestrator.ApiServer.PodSecurity;

/// <summary>The hardening that the restricted level adds. Each returns null if the pod passes.</summary>
static class RestrictedChecks
{
    static readonly string[] AllowedVolumeFields =
    [
        "name",
        "configMap",
        "csi",
        "downwardAPI",
        "emptyDir",
        "ephemeral",
        "image",
        "persistentVolumeClaim",
        "projected",
        "secret",
    ];

    public static Violation? PrivilegeEscalation(PodJson pod) =>
        pod.InContexts("allowPrivilegeEscalation", value => value.Text != "false") is { } found
            ? new(
                "allowPrivilegeEscalation != false",
                $"{found} must set securityContext.allowPrivilegeEscalation=false"
            )
            : null;

    public static Violation? Capabilities(PodJson pod)
    {
        var kept = pod.InContexts("capabilities.drop", drop => drop.Items.All(name => name.Text != "ALL")) is { } found
            ? $"{found} must set securityContext.capabilities.drop=[\"ALL\"]"
            : null;
        return Violation.Of(
            "unrestricted capabilities",
            [kept, BaselineChecks.AddedCapabilities(pod, ["NET_BIND_SERVICE"])],
            "; "
        );
    }

    // Fields with a dollar sign are the codec's notes.
    public static Violation? Volumes(PodJson pod) =>
        pod.InVolumes(volume => volume.Keys.Except(AllowedVolumeFields).Where(name => !name.StartsWith('$')))
            is { } found
            ? new("restricted volume types", $"{found.Use("restricted volume type")} {found.QuotedValues}")
            : null;

    public static Violation? RunAsNonRoot(PodJson pod)
    {
        const string Reason = "runAsNonRoot != true";
        if (
            pod.InContexts("runAsNonRoot", value => value is { Exists: true, IsTrue: false }, includePod: true) is
            { } found
        )
            return new(Reason, $"{found} must not set securityContext.runAsNonRoot=false");
        return Lacking(pod, "runAsNonRoot") is { } unset
            ? new(Reason, $"pod or {unset} must set securityContext.runAsNonRoot=true")
            : null;
    }

    public static Violation? RunAsUser(PodJson pod) =>
        pod.InContexts("runAsUser", value => value.Text == "0", includePod: true) is { } found
            ? new("runAsUser=0", $"{found} must not set runAsUser=0")
            : null;

    public static Violation? SeccompIsSet(PodJson pod) =>
        Lacking(pod, "seccompProfile") is { } unset
            ? new(
                "seccompProfile",
                $"pod or {unset} must set securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\""
            )
            : null;

    /// <summary>The containers that neither set a field nor inherit it from the pod.</summary>
    static Offenders? Lacking(PodJson pod, string name) =>
        pod.Context[name].Exists ? null : pod.InContexts(name, value => !value.Exists);
}
