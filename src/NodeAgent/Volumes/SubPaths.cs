using System.Globalization;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>
/// Parts of volumes that are mounted alone. Containers write to the volume, so its links and ".." are hostile: the part is found by the kernel inside the
/// volume, held by its descriptor, and bound to a place of the agent's own, from which it is mounted (CVE-2017-1002101, CVE-2021-25741).
/// </summary>
static class SubPaths
{
    /// <summary>The place that a part is bound to.</summary>
    /// <param name="place">A path of the agent's own; what was bound there before goes.</param>
    /// <param name="missing">What is done when the volume has no such part.</param>
    /// <exception cref="IOException">There is no such part.</exception>
    public static string Bind(string volume, string part, string place, MissingSubPath missing)
    {
        using RootedTree tree = new(volume);
        using var found = tree.TryOpen(part, Libc.OPath) ?? missing switch
        {
            MissingSubPath.Create => tree.OpenDirectory(part, likeTop: true),
            MissingSubPath.ShowEmpty => null,
            MissingSubPath.Fail => throw new IOException($"subPath \"{part}\" is not in its volume"),
        };
        Mounts.Detach(place);
        PrivateDirectory.Make(Path.GetDirectoryName(place)!); // a path of ours has a parent
        // It may have been of the other kind for the last instance.
        if (Directory.Exists(place)) Directory.Delete(place);
        else File.Delete(place);
        if (found is null || FileKinds.IsDirectory(found))
            Directory.CreateDirectory(place);
        else
            File.WriteAllBytes(place, []);
        if (found is not null)
            Mounts.Bind(
                string.Create(CultureInfo.InvariantCulture, $"/proc/self/fd/{found.DangerousGetHandle()}"),
                place
            );
        return place;
    }
}

enum MissingSubPath
{
    /// <summary>Creates a directory in the volume, writable by the users that can write to the volume.</summary>
    Create,

    /// <summary>Mounts an empty directory, and leaves the volume as it is.</summary>
    ShowEmpty,
    Fail,
}
