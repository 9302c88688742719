using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>Puts a container's volumes and the node's own mounts in one order, so that none hides another.</summary>
static class MountOrder
{
    /// <summary>Each mount comes before those inside it.</summary>
    /// <param name="ofNode">
    /// Each gives way to a volume at its place, and to a read-only volume that has no place for it.
    /// </param>
    public static IReadOnlyList<ContainerMount> Merge(
        IReadOnlyList<ContainerMount> volumes,
        IEnumerable<ContainerMount> ofNode
    )
    {
        var taken = volumes.Select(Place).ToHashSet();
        List<ContainerMount> ordered = [];
        foreach (
            var mount in volumes
                .Concat(ofNode.Where(each => taken.Add(Place(each))))
                .OrderBy(each => Place(each).Count('/'))
        )
        {
            // The runtime can't make a mount point in what is read-only.
            if (ordered.FindLast(outer => IsInside(Place(mount), Place(outer))) is { ReadOnly: true } around)
            {
                var path = Place(mount)[(Place(around).Length + 1)..];
                if (around.IsContentDirectory)
                    ContentDirectory.MakeMountPoint(around.Source, path, Directory.Exists(mount.Source));
                if (!volumes.Contains(mount) && !HasFile(around.Source, path))
                    continue;
            }

            ordered.Add(mount);
        }

        return ordered;
    }

    /// <summary>A path in a container, without dots and without a slash at its end.</summary>
    public static string Clean(string path) => Path.GetFullPath(path, "/").TrimEnd('/');

    public static bool IsInside(string path, string directory) =>
        path.StartsWith(directory + "/", StringComparison.Ordinal);

    static string Place(ContainerMount mount) => Clean(mount.Destination);

    static bool HasFile(string directory, string path)
    {
        if (!Directory.Exists(directory))
            return false;
        using RootedTree tree = new(directory);
        using var file = tree.TryOpen(path, Libc.OPath | Libc.ONofollow, tolerate: Errno.Enotdir);
        return file is not null && FileKinds.IsRegular(file);
    }
}
