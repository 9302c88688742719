using System.Text.RegularExpressions;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;

namespace Orchestrator.Manifests.Validation;

/// <summary>
/// The rules for a pod's namespaces, runtime, security modules, kernel parameters and mount propagation.
/// </summary>
static partial class PodIsolationValidation
{
    const int MaxSysctlLength = 253;

    /// <summary>PATH_MAX without the terminating zero, as in Kubernetes.</summary>
    const int MaxProfileLength = 4095;

    public static void Check(Findings findings, string path, PodSpec spec)
    {
        findings.Require(
            !(spec.ShareProcessNamespace == true && spec.HostPid),
            $"{path}.shareProcessNamespace",
            "can't be combined with hostPID"
        );
        findings.Require(
            !(spec.HostUsers == false && spec.HostIpc),
            $"{path}.hostIPC",
            "can't be combined with hostUsers: false"
        );
        if (spec.RuntimeClassName is { Length: > 0 } runtime)
            Names.Subdomain(findings, $"{path}.runtimeClassName", runtime);
        findings.Require(
            spec.Os?.Name is null or PodOs.Linux or "windows",
            $"{path}.os.name",
            "must be linux or windows"
        );
        AppArmor(findings, $"{path}.securityContext.appArmorProfile", spec.SecurityContext?.AppArmorProfile);
        foreach (var (at, container) in PodValidation.ContainersOf(path, spec))
        {
            var context = container.SecurityContext;
            AppArmor(findings, $"{at}.securityContext.appArmorProfile", context?.AppArmorProfile);
            findings.Require(
                context?.ProcMount != ProcMount.Unmasked || spec.HostUsers == false,
                $"{at}.securityContext.procMount",
                "Unmasked requires hostUsers: false"
            );
            foreach (var (i, mount) in container.VolumeMounts.Index())
                Mount(findings, $"{at}.volumeMounts[{i}]", mount, context?.Privileged == true);
        }
    }

    public static void Annotations(Findings findings, string path, ObjectMeta metadata)
    {
        foreach (var (key, value) in metadata.Annotations)
        {
            if (key.StartsWith(AppArmorProfile.AnnotationPrefix, StringComparison.Ordinal))
                findings.Require(
                    AppArmorProfile.Parse(value) is not null,
                    $"{path}.annotations.{key}",
                    "must be runtime/default, unconfined or localhost/PROFILE"
                );
        }
    }

    /// <param name="path">Of the pod's security context.</param>
    public static void Sysctls(Findings findings, string path, PodSpec spec, IReadOnlyList<Sysctl> sysctls)
    {
        foreach (var (i, sysctl) in sysctls.Index())
        {
            var at = $"{path}.sysctls[{i}].name";
            if (sysctl.Name.Length > MaxSysctlLength || !SysctlName().IsMatch(sysctl.Name))
            {
                findings.Add(at, $"\"{sysctl.Name}\": must be lower-case words that are separated by . or /");
                continue;
            }

            // Kubernetes rejects a parameter of a namespace that the pod shares with the node, and leaves others to the
            // node.
            var message =
                $"\"{sysctl.Name}\" is not a namespaced sysctl; those are "
                + "net.* (without hostNetwork), kernel.shm*, kernel.msg*, kernel.sem and fs.mqueue.*";
            if (sysctl.IsNamespaced(new PodSpec()))
                findings.Require(sysctl.IsNamespaced(spec), at, message);
            else
                findings.Supported(false, at, "is a parameter of the whole node, so no node starts the pod");
        }
    }

    static void Mount(Findings findings, string path, VolumeMount mount, bool isPrivileged)
    {
        findings.Require(
            mount.MountPropagation != MountPropagation.Bidirectional || isPrivileged,
            $"{path}.mountPropagation",
            "Forbidden: Bidirectional is only for privileged containers"
        );
        if (mount.RecursiveReadOnly is null or RecursiveReadOnly.Disabled)
            return;
        findings.Require(
            mount is { ReadOnly: true, MountPropagation: null or MountPropagation.None },
            $"{path}.recursiveReadOnly",
            "Forbidden: requires readOnly: true and no mountPropagation"
        );
    }

    static void AppArmor(Findings findings, string path, AppArmorProfile? profile)
    {
        if (profile?.Type == AppArmorProfileType.Localhost)
            findings.Require(
                profile.LocalhostProfile is { Length: > 0 and <= MaxProfileLength } name && name == name.Trim(),
                $"{path}.localhostProfile",
                "must name a profile, without spaces around it"
            );
        else
            findings.Require(
                profile?.LocalhostProfile is null,
                $"{path}.localhostProfile",
                "is only for the type Localhost"
            );
    }

    // Upper case is valid here, unlike in Kubernetes: the first release took it, for the names of interfaces.
    [GeneratedRegex(
        @"\A([a-zA-Z0-9]([-_a-zA-Z0-9]*[a-zA-Z0-9])?[./])*[a-zA-Z0-9]([-_a-zA-Z0-9]*[a-zA-Z0-9])?\z",
        RegexOptions.ExplicitCapture
    )]
    private static partial Regex SysctlName();
}
