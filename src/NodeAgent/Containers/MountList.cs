using System.Text.Json.Nodes;
using Orchestrator.Model.Pods;

namespace Orchestrator.NodeAgent.Containers;

/// <summary>
/// The mounts of a container: the kernel's file systems as the runtime-spec lists them, then what the pod asks for.
/// </summary>
static class MountList
{
    /// <summary>The node's own, which a pod with hostIPC has.</summary>
    public const string HostSharedMemory = "/dev/shm";

    /// <param name="mounts">Each before those inside it.</param>
    public static JsonArray Json(
        IReadOnlyList<ContainerMount> mounts,
        string sharedMemory,
        bool privileged,
        bool mapsIds
    )
    {
        var sysAccess = privileged ? "rw" : "ro";
        // Mapped, files of the node's root are those of the pod's root. A mount below is shown as it is: with owners that the pod does not have.
        string[] mapped = mapsIds ? ["idmap"] : [];
        JsonObject[] defaults =
        [
            Mount("/proc", "proc", "proc", "nosuid", "noexec", "nodev"),
            Mount(
                "/dev",
                "tmpfs",
                "tmpfs",
                "nosuid",
                privileged ? "exec" : "noexec",
                "strictatime",
                "mode=755",
                "size=65536k"
            ),
            Mount("/dev/pts", "devpts", "devpts", "nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620", "gid=5"),
            Mount("/dev/shm", "bind", sharedMemory, ["rbind", "rprivate", "nosuid", "noexec", "nodev", .. mapped]),
            Mount("/dev/mqueue", "mqueue", "mqueue", "nosuid", "noexec", "nodev"),
            Mount("/sys", "sysfs", "sysfs", "nosuid", "noexec", "nodev", sysAccess),
            Mount("/sys/fs/cgroup", "cgroup", "cgroup", "nosuid", "noexec", "nodev", "relatime", sysAccess),
        ];
        // A volume replaces the default mount at its place, and one at /dev all those below it too.
        var taken = mounts.Select(mount => Path.GetFullPath(mount.Destination, "/").TrimEnd('/')).ToHashSet();
        return new([.. defaults.Where(mount => !IsReplaced($"{mount["destination"]}")), .. mounts.Select(Bind)]);

        bool IsReplaced(string path) =>
            taken.Contains(path) || (taken.Contains("/dev") && path.StartsWith("/dev/", StringComparison.Ordinal));

        JsonObject Bind(ContainerMount mount)
        {
            if (mount.IsTmpfs) return Mount(mount.Destination, "tmpfs", "tmpfs", ["nosuid", "nodev", mount.ReadOnly ? "ro" : "rw", .. mount.Options]);
            List<string> options = ["rbind", PropagationOf(mount.Propagation), mount.ReadOnly ? "ro" : "rw", .. mount.Options];
            if (mount.IsRecursivelyReadOnly) options.Add("rro");
            // Neither is for a root of the pod's own: mapped, it would own what the node's root does.
            if (mapsIds) options.Add("nosuid");
            if (mapsIds || !(privileged || mount.IsHostPath)) options.Add("nodev");
            return Mount(mount.Destination, "bind", mount.Source, [.. options, .. mount.HasMappedOwners ? [] : mapped]);
        }
    }

    static string PropagationOf(MountPropagation propagation) => propagation switch
    {
        MountPropagation.None => "rprivate",
        MountPropagation.HostToContainer => "rslave",
        MountPropagation.Bidirectional => "rshared",
    };

    public static JsonObject Mount(string destination, string type, string source, params string[] options) => new()
    {
        ["destination"] = destination,
        ["type"] = type,
        ["source"] = source,
        ["options"] = OciConfig.Texts(options),
    };
}
