using static Orchestrator.ApiServer.PodSecurity.Violation;

namespace Orchestrator.ApiServer.PodSecurity;

/// <summary>The checks against known privilege escalations. Each returns null if the pod passes.</summary>
static class BaselineChecks
{
    const string AppArmorAnnotation = "container.apparmor.security.beta.kubernetes.io/";
    const string SeccompAnnotation = "seccomp.security.alpha.kubernetes.io/";

    static readonly string[] DefaultCapabilities =
    [
        "AUDIT_WRITE",
        "CHOWN",
        "DAC_OVERRIDE",
        "FOWNER",
        "FSETID",
        "KILL",
        "MKNOD",
        "NET_BIND_SERVICE",
        "SETFCAP",
        "SETGID",
        "SETPCAP",
        "SETUID",
        "SYS_CHROOT",
    ];

    static readonly string[] HostNamespaceFields = ["hostNetwork", "hostPID", "hostIPC"];

    /// <summary>With the minor version that first allowed each.</summary>
    static readonly Dictionary<string, int> SafeSysctls = new()
    {
        ["kernel.shm_rmid_forced"] = 0,
        ["net.ipv4.ip_local_port_range"] = 0,
        ["net.ipv4.ip_unprivileged_port_start"] = 0,
        ["net.ipv4.ping_group_range"] = 0,
        ["net.ipv4.tcp_syncookies"] = 0,
        ["net.ipv4.ip_local_reserved_ports"] = 27,
        ["net.ipv4.tcp_fin_timeout"] = 29,
        ["net.ipv4.tcp_keepalive_intvl"] = 29,
        ["net.ipv4.tcp_keepalive_probes"] = 29,
        ["net.ipv4.tcp_keepalive_time"] = 29,
        ["net.ipv4.tcp_rmem"] = 32,
        ["net.ipv4.tcp_wmem"] = 32,
    };

    public static Violation? AppArmor(PodJson pod)
    {
        var fields = pod.InContexts("appArmorProfile.type", IsUnconfined, includePod: true);
        var annotations = UnconfinedAnnotations(
            pod,
            key => key.StartsWith(AppArmorAnnotation, StringComparison.Ordinal),
            alsoAllowed: ""
        );
        string[] values = [.. fields?.Values ?? [], .. annotations];
        string?[] setters =
        [
            fields?.ToString(),
            annotations.Count > 0 ? Plural("annotation", annotations.Count) : null,
        ];
        return values.Length == 0
            ? null
            : new(
                Plural("forbidden AppArmor profile", values.Length),
                $"{string.Join(" and ", setters.OfType<string>())} must not set AppArmor profile type to {Quoted(values)}"
            );
    }

    public static Violation? Capabilities(PodJson pod) =>
        Of("non-default capabilities", [AddedCapabilities(pod, DefaultCapabilities)]);

    public static string? AddedCapabilities(PodJson pod, string[] allowed) =>
        pod.InContainers(each =>
            each["securityContext"]["capabilities"]["add"].Items.Select(name => name.Text).Except(allowed)
        )
            is { } found
            ? $"{found} must not include {found.QuotedValues} in securityContext.capabilities.add"
            : null;

    public static Violation? HostNamespaces(PodJson pod) =>
        Of("host namespaces", HostNamespaceFields.Where(name => pod.Spec[name].IsTrue).Select(name => $"{name}=true"));

    public static Violation? HostPaths(PodJson pod) =>
        pod.InVolumes(volume => volume.Keys.Where(source => source == "hostPath")) is { } found
            ? new("hostPath volumes", $"{found}")
            : null;

    public static Violation? HostPorts(PodJson pod)
    {
        // A pod's hostPort defaults to its containerPort there, and defaults are not always stored.
        var name = pod.Spec["hostNetwork"].IsTrue && !pod.IsTemplate ? "containerPort" : "hostPort";
        var found = pod.InContainers(each => each["ports"].Items.Select(port => port[name].Text).Except(["", "0"]));
        return found is null ? null : new("hostPort", $"{found.Use("hostPort")} {string.Join(", ", found.Values)}");
    }

    public static Violation? ProbeHosts(PodJson pod)
    {
        const string Reason = "probe or lifecycle host";
        if (pod.InContainers(each => Handlers(each).SelectMany(Hosts).Except([""])) is not { } found)
            return null;
        var sorted = found with { Names = [.. found.Names.Order(StringComparer.Ordinal)] };
        return new(Reason, $"{sorted.Use(Reason)} {found.QuotedValues}");

        static JsonField[] Handlers(JsonField container) =>
            [
                container["livenessProbe"],
                container["readinessProbe"],
                container["startupProbe"],
                container["lifecycle"]["postStart"],
                container["lifecycle"]["preStop"],
            ];

        static string[] Hosts(JsonField handler) =>
            [handler["httpGet"]["host"].Text, handler["tcpSocket"]["host"].Text];
    }

    public static Violation? Privileged(PodJson pod) =>
        pod.InContexts("privileged", value => value.IsTrue) is { } found
            ? new("privileged", $"{found} must not set securityContext.privileged=true")
            : null;

    public static Violation? ProcMount(PodJson pod) =>
        pod.InContexts("procMount", value => value is { Exists: true, Text: not "Default" }) is { } found
            ? new("procMount", $"{found} must not set securityContext.procMount to {found.QuotedValues}")
            : null;

    public static Violation? SeLinux(PodJson pod, long minor)
    {
        if (
            Find("", options => IsForbiddenType(options["type"]) || IsSet(options["user"]) || IsSet(options["role"]))
            is not { } found
        )
            return null;
        string?[] details =
        [
            Find(".type", IsForbiddenType) is { } types
                ? $"{Plural("type", types.Values.Count)} {types.QuotedValues}"
                : null,
            Find(".user", IsSet) is null ? null : "user may not be set",
            Find(".role", IsSet) is null ? null : "role may not be set",
        ];
        return new(
            "seLinuxOptions",
            $"{found} set forbidden securityContext.seLinuxOptions: {string.Join("; ", details.OfType<string>())}"
        );

        Offenders? Find(string path, Func<JsonField, bool> isForbidden) =>
            pod.InContexts("seLinuxOptions" + path, isForbidden, includePod: true);

        bool IsForbiddenType(JsonField type) =>
            type.Text == "container_engine_t"
                ? minor < 31
                : type.Text is not ("" or "container_t" or "container_init_t" or "container_kvm_t");

        static bool IsSet(JsonField value) => value.Text.Length > 0;
    }

    public static Violation? Seccomp(PodJson pod) =>
        pod.InContexts("seccompProfile.type", IsUnconfined, includePod: true) is { } found
            ? new("seccompProfile", $"{found} must not set securityContext.seccompProfile.type to {found.QuotedValues}")
            : null;

    public static Violation? SeccompAnnotations(PodJson pod)
    {
        HashSet<string> keys =
        [
            SeccompAnnotation + "pod",
            .. pod.Containers.Select(each => $"container.{SeccompAnnotation}{each["name"].Text}"),
        ];
        return UnconfinedAnnotations(pod, keys.Contains, alsoAllowed: "docker/default") is [_, ..] found
            ? new("seccompProfile", $"forbidden {Plural("annotation", found.Count)} {string.Join(", ", found)}")
            : null;
    }

    public static Violation? Sysctls(PodJson pod, long minor) =>
        Of(
            "forbidden sysctls",
            pod.Context["sysctls"]
                .Items.Select(each => each["name"].Text)
                .Where(name => !SafeSysctls.TryGetValue(name, out var since) || minor < since)
        );

    public static Violation? HostProcess(PodJson pod) =>
        pod.InContexts("windowsOptions.hostProcess", value => value.IsTrue, includePod: true) is { } found
            ? new("hostProcess", $"{found} must not set securityContext.windowsOptions.hostProcess=true")
            : null;

    static bool IsUnconfined(JsonField type) => type is { Exists: true, Text: not ("RuntimeDefault" or "Localhost") };

    static List<string> UnconfinedAnnotations(PodJson pod, Func<string, bool> isProfile, string alsoAllowed)
    {
        var found =
            from key in pod.Annotations.Keys.Where(isProfile)
            let value = pod.Annotations[key].Text
            where
                value != "runtime/default"
                && value != alsoAllowed
                && !value.StartsWith("localhost/", StringComparison.Ordinal)
            select $"{key}=\"{value}\"";
        return [.. found.Order(StringComparer.Ordinal)];
    }
}
