using System.Runtime.InteropServices;
using System.Text;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Streams;

/// <summary>
/// A path in a container or one of its volumes. The agent is the node's root, so the kernel resolves every name inside
/// the tree, only regular files are opened, and the kernel's own file systems are off limits.
/// </summary>
sealed partial class ContainerFiles(RootedTree tree, string top)
{
    public const long NanosecondsPerSecond = 1_000_000_000;

    const int PathMax = 4096;

    /// <summary>statfs(2): proc, sysfs, cgroup, cgroup2, devpts, mqueue, debugfs, tracefs, securityfs and bpf.</summary>
    static readonly long[] KernelFileSystems =
    [
        0x9fa0,
        0x62656572,
        0x27e0eb,
        0x63677270,
        0x1cd1,
        0x19800202,
        0x64626720,
        0x74726163,
        0x73636673,
        0xcafe4a11,
    ];

    public static string ProcPath(SafeFileHandle file) => $"/proc/self/fd/{file.DangerousGetHandle()}";

    /// <summary>Opens a regular file that is held by an O_PATH descriptor.</summary>
    public static FileStream Reopen(SafeFileHandle file, FileAccess access, string name)
    {
        var flags = (access == FileAccess.Read ? Libc.ORdonly : Libc.OWronly) | Libc.OCloexec;
        var descriptor = SyscallException.Check(Libc.Open(ProcPath(file), flags, 0), "open", name);
        return new(new SafeFileHandle(descriptor, ownsHandle: true), access, bufferSize: 0);
    }

    public static ContainerFile Describe(SafeFileHandle file, string path)
    {
        SyscallException.Check(
            Libc.Statx(file, "", Libc.AtEmptyPath, Libc.StatxBasicStats, out var status),
            "statx",
            path
        );
        ContainerFile found = new()
        {
            Path = path,
            Mode = status.Mode,
            Uid = status.Uid,
            Gid = status.Gid,
            Size = status.Size,
            Inode = status.Inode,
            ModifiedNanoseconds = (status.ModifiedSeconds * NanosecondsPerSecond) + status.ModifiedNanoseconds,
        };
        if (found.Type == ContainerFile.LinkType)
        {
            Span<byte> target = stackalloc byte[PathMax];
            var length = SyscallException.Check(
                (int)Libc.ReadlinkAt(file, "\0"u8, target, PathMax),
                "readlinkat",
                path
            );
            found.LinkTarget = Encoding.UTF8.GetString(target[..length]);
        }

        return found;
    }

    /// <returns>An O_PATH descriptor; null if there is nothing.</returns>
    public SafeFileHandle? Open(string path, bool followLink = false) => OpenInTree(Path.Join(top, path), followLink);

    public (SafeFileHandle? Directory, string Name) OpenParent(string path)
    {
        var full = Path.Join(top, path).TrimEnd('/');
        return Path.GetFileName(full) is not ("" or "." or "..") and var name
            ? (OpenInTree(full[..^name.Length], followLink: true), name)
            : throw new IOException($"{full} can't be replaced");
    }

    /// <summary>Sends each entry, parents first. What vanishes meanwhile is left out.</summary>
    public async Task ReadAsync(ReadFiles request, Func<ExecReply, Task> send, CancellationToken cancel)
    {
        var chunk = new byte[ContainerFile.ChunkBytes];
        for (Stack<string> pending = new([""]); pending.TryPop(out var path); )
        {
            using var handle = Open(path, request.FollowLink && path.Length == 0);
            if (handle is null && request.Content && path.Contains('\uFFFD', StringComparison.Ordinal))
                throw new IOException($"{path}: the name is not valid UTF-8");
            if (handle is null)
                continue;
            var file = Describe(handle, path);
            await send(new() { File = file });
            if (file.Type == ContainerFile.DirectoryType && request.Recursive)
            {
                foreach (var child in Directory.EnumerateFileSystemEntries(ProcPath(handle)))
                    pending.Push(Path.Join(path, Path.GetFileName(child)));
            }
            else if (file.Type == ContainerFile.FileType && request.Content)
            {
                await using var content = Reopen(handle, FileAccess.Read, path);
                while (await content.ReadAsync(chunk, cancel) is > 0 and var count)
                    await send(new() { Stdout = ByteString.CopyFrom(chunk, 0, count) });
            }
        }
    }

    SafeFileHandle? OpenInTree(string path, bool followLink)
    {
        var handle = tree.TryOpen(path, Libc.OPath | (followLink ? 0 : Libc.ONofollow), tolerate: Errno.Enotdir);
        Span<long> facts = stackalloc long[32]; // struct statfs starts with the type
        if (handle is null || (Fstatfs(handle, facts) == 0 && !KernelFileSystems.Contains(facts[0])))
            return handle;
        handle.Dispose();
        throw new IOException($"{path} is on a file system of the kernel, and can't be copied");
    }

    [LibraryImport("libc", EntryPoint = "fstatfs")]
    private static partial int Fstatfs(SafeFileHandle file, Span<long> facts);
}
