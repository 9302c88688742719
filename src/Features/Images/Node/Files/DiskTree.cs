using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Orchestrator.Contracts.Native;
using Orchestrator.Dockerfiles.Paths;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Builds.Files;

/// <summary>
/// A directory of this machine in which no container is running: nothing can swap a link in after it was resolved.
/// </summary>
sealed class DiskTree(string root) : FileTree
{
    const string OpaqueXattr = "trusted.overlay.opaque";

    static readonly EnumerationOptions AllEntries = new() { AttributesToSkip = 0, IgnoreInaccessible = false };

    public string Root => root;

    /// <param name="path">A resolved path.</param>
    public string FullPath(string path) =>
        path.Contains('\0', StringComparison.Ordinal) // the kernel would read "..\0" as ".."
            ? throw new BuildException("a path contains a NUL character")
            : Path.Join(root, path);

    public override FileEntry? Find(string path)
    {
        var full = FullPath(path);
        if (Libc.Statx(Libc.AtFdCwd, full, Libc.AtSymlinkNofollow, Libc.StatxBasicStats, out var status) != 0)
        {
            var errno = Marshal.GetLastPInvokeError();
            return errno is Errno.Enoent or Errno.Enotdir
                ? null
                : throw new SyscallException("statx", errno, $"/{path}");
        }

        var type = (FileType)(status.Mode & FileEntry.TypeBits);
        var xattrs = type is FileType.Regular or FileType.Directory ? XattrNames(full) : [];
        return new FileEntry(path, type, status.Mode & FileEntry.ModeBits)
        {
            Uid = status.Uid,
            Gid = status.Gid,
            SizeBytes = type == FileType.Regular ? status.Size : 0,
            ModifiedSeconds = status.ModifiedSeconds,
            LinkTarget = type == FileType.Link ? new FileInfo(full).LinkTarget ?? "" : "",
            Device = (status.DeviceMajor, status.DeviceMinor),
            HardLinkId = type == FileType.Regular && status.Links > 1 ? (status.FileSystem, status.Inode) : null,
            Xattrs =
            [
                .. xattrs.Where(FileEntry.IsPortableXattr).Select(name => KeyValuePair.Create(name, Xattr(full, name))),
            ],
            IsOpaque = xattrs.Contains(OpaqueXattr) && Xattr(full, OpaqueXattr) is [(byte)'y'],
        };
    }

    public override IEnumerable<FileEntry> List(string directory) =>
        Directory
            .EnumerateFileSystemEntries(FullPath(directory), "*", AllEntries)
            .Select(entry => PosixPath.Join(directory, Path.GetFileName(entry)))
            .Order(StringComparer.Ordinal)
            .Select(path =>
                Find(path)
                ?? throw new BuildException(
                    $"the name of /{path} is not valid UTF-8; rename or delete it in the step that creates it"
                )
            );

    public override byte[] HashOf(FileEntry file)
    {
        using var content = File.OpenRead(ContentOf(file));
        return SHA256.HashData(content);
    }

    public override string ContentOf(FileEntry file) => FullPath(file.Path);

    static string[] XattrNames(string path)
    {
        var length = (int)Libc.Llistxattr(path, [], 0);
        if (length == 0 || (length < 0 && Marshal.GetLastPInvokeError() == Errno.Enotsup))
            return [];
        var names = new byte[SyscallException.Check(length, "llistxattr", path)];
        length = SyscallException.Check((int)Libc.Llistxattr(path, names, (nuint)names.Length), "llistxattr", path);
        return
        [
            .. Encoding
                .UTF8.GetString(names, 0, length)
                .Split('\0', StringSplitOptions.RemoveEmptyEntries)
                .Order(StringComparer.Ordinal),
        ];
    }

    static byte[] Xattr(string path, string name)
    {
        var value = new byte[SyscallException.Check((int)Libc.Getxattr(path, name, [], 0), "getxattr", path)];
        return value[
            ..SyscallException.Check((int)Libc.Getxattr(path, name, value, (nuint)value.Length), "getxattr", path)
        ];
    }
}
