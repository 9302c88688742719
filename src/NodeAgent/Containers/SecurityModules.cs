using Orchestrator.Contracts.Native;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Contents;

namespace Orchestrator.NodeAgent.Containers;

/// <summary>
/// Chooses a container's AppArmor profile and SELinux label. A privileged container gets no default one.
/// </summary>
static class SecurityModules
{
    public const string DefaultProfile = "orch-default";

    /// <summary>Everything is allowed but mounts, and writes that reach the whole machine (apparmor.d(5)).</summary>
    public const string DefaultProfileText = $$"""
        profile {{DefaultProfile}} flags=(attach_disconnected,mediate_deleted) {
          capability,
          file,
          network,
          unix,
          umount,
          deny mount,

          signal (receive),
          signal (send) peer={{DefaultProfile}},
          ptrace (readby,tracedby),
          ptrace (read,trace) peer={{DefaultProfile}},

          deny /proc/* w,
          deny /proc/{acpi,asound,bus,driver,fs,irq,scsi}/** w,
          deny /proc/sys/{abi,debug,dev,fs,net,user,vm}/** w,
          deny /proc/sys/kernel/{[^s]**,s[^h]**} w,
          deny /proc/{kcore,sysrq-trigger} rwlkx,
          deny /sys/{block,bus,class,dev,devices,hypervisor,kernel,module,power}/** wlkx,
          deny /sys/fs/[^c]*/** wlkx,
          deny /sys/{firmware,kernel/security,devices/virtual/powercap}/** rwlkx,
        }

        """;

    const string Enabled = "/sys/module/apparmor/parameters/enabled";
    const string Loaded = "/sys/kernel/security/apparmor/profiles";

    static readonly TimeSpan LoadTimeout = TimeSpan.FromSeconds(30);
    static readonly string[] Parsers = ["/usr/sbin/apparmor_parser", "/sbin/apparmor_parser"];
    static readonly Lazy<string?> Parser = new(() =>
        File.Exists(Enabled) && File.ReadAllText(Enabled).StartsWith('Y') && File.Exists(Loaded)
            ? Array.Find(Parsers, File.Exists)
            : null
    );

    /// <summary>The container's profile, loaded; null for none.</summary>
    /// <exception cref="ContainerConfigException">The node can't enforce the profile that it asks for.</exception>
    public static Task<string?> LoadAppArmorAsync(Pod pod, Container container, CancellationToken cancel) =>
        LoadAsync(AppArmorProfileOf(pod, container, isEnabled: Parser.Value is not null), cancel);

    /// <summary>The default profile, loaded; null on a node without AppArmor.</summary>
    public static Task<string?> LoadDefaultAppArmorAsync(CancellationToken cancel) =>
        LoadAsync(Parser.Value is null ? null : DefaultProfile, cancel);

    static async Task<string?> LoadAsync(string? name, CancellationToken cancel)
    {
        if (name is null || File.ReadLines(Loaded).Any(line => line.StartsWith($"{name} (", StringComparison.Ordinal)))
            return name;
        if (name != DefaultProfile)
            throw new ContainerConfigException($"AppArmor profile \"{name}\" is not loaded");
        var result = await ExternalProgram.RunAsync(
            [$"{Parser.Value}", "--replace", "--skip-cache"],
            LoadTimeout,
            cancel,
            DefaultProfileText
        );
        return result.ExitCode == 0
            ? name
            : throw new IOException($"failed to load AppArmor profile {name}: {result.Output}");
    }

    /// <param name="isEnabled">Whether the node has AppArmor.</param>
    public static string? AppArmorProfileOf(Pod pod, Container container, bool isEnabled)
    {
        var annotated = pod.Metadata.Annotations.TryGetValue(
            AppArmorProfile.AnnotationPrefix + container.Name,
            out var text
        )
            ? AppArmorProfile.Parse(text)
            : null;
        var asked = container.SecurityContext?.AppArmorProfile
            ?? annotated
            ?? pod.Spec.SecurityContext?.AppArmorProfile;
        if (asked?.Type == AppArmorProfileType.Unconfined)
            return null;
        if (asked is not null && !isEnabled)
            throw new ContainerConfigException(
                "the container asks for an AppArmor profile, but AppArmor or apparmor_parser is missing here"
            );
        if (asked?.Type == AppArmorProfileType.Localhost)
            return asked.LocalhostProfile;
        return isEnabled && container.SecurityContext?.Privileged != true ? DefaultProfile : null;
    }

    public static bool HasSeLinux() => File.Exists("/sys/fs/selinux/enforce");

    /// <summary>
    /// Null where it asks for none. As in Kubernetes, the options mean nothing on a node without SELinux.
    /// </summary>
    public static string? SeLinuxLabelOf(Pod pod, Container container, bool isEnabled)
    {
        var asked = container.SecurityContext?.SeLinuxOptions ?? pod.Spec.SecurityContext?.SeLinuxOptions;
        return !isEnabled || asked is null || asked.IsEmpty() || container.SecurityContext?.Privileged == true
            ? null
            : $"{Or(asked.User, "system_u")}:{Or(asked.Role, "system_r")}:"
                + $"{Or(asked.Type, "container_t")}:{Or(asked.Level, "s0")}";

        static string Or(string? given, string usual) => given is { Length: > 0 } ? given : usual;
    }
}
