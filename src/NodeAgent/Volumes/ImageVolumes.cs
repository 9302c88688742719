using System.Security.Cryptography;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>
/// The directories that an image declares with VOLUME: writable under a read-only root, and on no overlay. Each starts
/// as a copy of what the image has there, and usually ends with its container.
/// </summary>
static class ImageVolumes
{
    const UnixFileMode DefaultMode = (UnixFileMode)0b111_101_101;

    static readonly TimeSpan CopyTimeout = TimeSpan.FromMinutes(10);

    /// <summary>An image must not decide what covers the kernel's file systems.</summary>
    static readonly string[] Reserved = ["/proc", "/sys", "/dev"];

    /// <param name="directory">Volumes that an earlier run of the container left in it are used again.</param>
    public static async Task<List<ContainerMount>> MakeAsync(
        ContainerPlace place,
        string directory,
        PodUsers? users,
        CancellationToken cancel
    )
    {
        List<ContainerMount> mounts = [];
        if (place.Image.Content.Process.Volumes is not { Count: > 0 } declared)
            return mounts;
        using RootedTree image = new(place.Rootfs);
        // Under containerd one inside a pod's volume hides that part of it, and what is written there is lost.
        var covered = place
            .Container.VolumeMounts.Select(mount => Resolve(image, mount.MountPath))
            .Concat(Reserved)
            .ToList();
        foreach (
            var path in declared.Keys.Select(each => Resolve(image, each)).Distinct().Order(StringComparer.Ordinal)
        )
        {
            using var content = image.TryOpen(path, Libc.OPath, tolerate: Errno.Enotdir);
            if (
                path.Length == 0
                || covered.Exists(each => each == path || MountOrder.IsInside(path, each))
                || (content is not null && !FileKinds.IsDirectory(content))
            )
                continue;
            var name = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(path)))[..16];
            var source = Path.Combine(PrivateDirectory.Make(Path.Combine(directory, "volumes")), name);
            if (!Directory.Exists(source))
            {
                Tree.Delete($"{source}.new");
                await FillAsync(PrivateDirectory.Make($"{source}.new"), content, users, cancel);
                Directory.Move($"{source}.new", source);
            }
            mounts.Add(new ContainerMount(source, path, ReadOnly: false) { HasMappedOwners = true });
        }

        return mounts;
    }

    public static async Task FillAsync(
        string directory,
        SafeFileHandle? content,
        PodUsers? users,
        CancellationToken cancel
    )
    {
        // cp follows no link below its source, and nothing runs in the root filesystem yet.
        if (content is not null && PathOf(content) is var from && Directory.EnumerateFileSystemEntries(from).Any())
        {
            var result = await ExternalProgram.RunAsync(["cp", "-a", $"{from}/.", directory], CopyTimeout, cancel);
            if (result.ExitCode != 0)
                throw new IOException($"failed to copy a volume of the image: {result.Output}");
        }

        CopyPermissions(directory, content, users);
    }

    public static void CopyPermissions(string directory, SafeFileHandle? content, PodUsers? users)
    {
        var root = users?.First ?? 0;
        var (owner, group, mode) = content is null ? (root, root, DefaultMode) : FileKinds.Permissions(content);
        using RootedTree made = new(directory);
        SyscallException.Check(Libc.FchownAt(made.Top, "", owner, group, Libc.AtEmptyPath), "fchownat", directory);
        File.SetUnixFileMode(directory, mode);
    }

    /// <summary>
    /// Where a path leads through the image's links, such as /var/run to /run. Its end need not exist.
    /// </summary>
    static string Resolve(RootedTree image, string path)
    {
        path = MountOrder.Clean(path);
        using var found = image.TryOpen(path, Libc.OPath, tolerate: Errno.Enotdir);
        if (found is not null)
            return Target(found)[Target(image.Top).Length..];
        var slash = path.LastIndexOf('/');
        return Resolve(image, path[..slash] + "/") + path[slash..];

        static string Target(SafeFileHandle file) => $"{new FileInfo(PathOf(file)).LinkTarget}";
    }

    public static string PathOf(SafeFileHandle file) => $"/proc/{Environment.ProcessId}/fd/{file.DangerousGetHandle()}";
}
