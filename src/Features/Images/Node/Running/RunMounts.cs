using System.Text.Json.Nodes;
using Orchestrator.Dockerfiles.Paths;
using Orchestrator.NodeAgent.Builds.Files;
using Orchestrator.NodeAgent.Containers;

namespace Orchestrator.NodeAgent.Builds.Running;

/// <summary>
/// The mounts of one RUN step. The mount points that the runtime creates for them are kept out of the layer.
/// </summary>
sealed class RunMounts
{
    readonly DiskTree _rootfs;
    readonly List<(string Target, JsonObject Json)> _mounts = [];
    readonly HashSet<string> _created = [];

    public RunMounts(DiskTree rootfs)
    {
        _rootfs = rootfs;
        foreach (var directory in (string[])["proc", "dev", "sys"])
            Prepare(directory);
    }

    /// <summary>NAME=VALUE, of secrets.</summary>
    public List<string> Variables { get; } = [];

    public void Bind(string source, string target, bool isReadOnly) =>
        Add(target, "bind", source, "rbind", "rprivate", "nodev", isReadOnly ? "ro" : "rw");

    public void Tmpfs(string target, long sizeBytes, bool isReadOnly) =>
        Add(
            target,
            "tmpfs",
            "tmpfs",
            ["nosuid", "nodev", isReadOnly ? "ro" : "rw", .. sizeBytes > 0 ? (string[])[$"size={sizeBytes}"] : []]
        );

    public JsonArray ToJson()
    {
        const string SharedMemory = "/dev/shm";
        var all = MountList.Json([], SharedMemory, privileged: false, mapsIds: false);
        all[all.IndexOf(all.First(mount => $"{mount?["destination"]}" == SharedMemory))] = MountList.Mount(
            SharedMemory,
            "tmpfs",
            "shm",
            "nosuid",
            "noexec",
            "nodev",
            "mode=1777",
            "size=65536k"
        );
        foreach (var mount in _mounts.OrderBy(mount => mount.Target.AsSpan().Count('/')))
            all.Add(mount.Json.DeepClone());
        return all;
    }

    /// <summary>After the container has ended. What the step has put into a created directory keeps it.</summary>
    public void RemoveMountPoints()
    {
        foreach (var path in _created.OrderByDescending(path => path.Length))
        {
            var entry = _rootfs.Resolve(path) == path ? _rootfs.Find(path) : null;
            if (entry is { Type: FileType.Regular, SizeBytes: 0 })
                File.Delete(_rootfs.FullPath(path));
            else if (
                entry is { IsDirectory: true }
                && !Directory.EnumerateFileSystemEntries(_rootfs.FullPath(path)).Any()
            )
                Directory.Delete(_rootfs.FullPath(path));
        }
    }

    void Add(string target, string type, string source, params string[] options)
    {
        var resolved = Prepare(target);
        _mounts.Add((resolved, MountList.Mount("/" + resolved, type, source, options)));
    }

    string Prepare(string target)
    {
        var resolved = _rootfs.Resolve(target);
        if (resolved.Length == 0)
            throw new BuildException($"nothing can be mounted at /{target.TrimStart('/')}, which is a link to /");
        for (var path = resolved; _rootfs.Find(path) is null; path = PosixPath.Parent(path))
            _created.Add(path);
        return resolved;
    }
}
