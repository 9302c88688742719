using System.IO.Enumeration;
using System.Text.RegularExpressions;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Images;

/// <summary>
/// Copies scripts, styles, fonts and pictures with a content hash in their names from an earlier image to a root
/// filesystem. A lower layer would not do, because an opaque directory of the newer image hides it.
/// </summary>
static partial class HashedAssets
{
    /// <summary>Each new container gets a copy.</summary>
    const int MaxFiles = 10_000;
    const long MaxBytes = 256 << 20;

    const uint Permissions = 0b110_110_110;

    const string Extension =
        @"(\.(min|chunk|bundle))?\.(m?js|css|wasm|woff2?|[ot]tf|eot|svg|png|jpe?g|gif|webp|avif|ico)(\.(gz|br))?\z";

    /// <param name="path">Without a leading slash.</param>
    public static bool IsAsset(string path) => ClearHash().IsMatch(path) || HashAmongAssets().IsMatch(path);

    /// <summary>The paths in these layers that are named like assets.</summary>
    public static IEnumerable<string> Find(IEnumerable<string> layers) =>
        layers.SelectMany(Walk).Where(IsAsset).Distinct();

    /// <summary>Nothing is replaced, and no directory is created.</summary>
    /// <param name="mountEarlier">Called only if a file is missing. Layers alone would show what a later one deleted.</param>
    /// <exception cref="IOException">A file can't be copied, or there are too many. Those before it are complete.</exception>
    public static void Copy(IEnumerable<string> paths, Func<string> mountEarlier, string rootfs)
    {
        using RootedTree target = new(rootfs);
        var missing = paths.Where(path => IsMissing(target, path)).Take(MaxFiles + 1).ToList();
        if (missing.Count == 0)
            return;
        using RootedTree source = new(mountEarlier());
        long bytes = 0;
        foreach (var (count, path) in missing.Index())
        {
            using var found = source.TryOpen(path, Libc.OPath | Libc.ONofollow, Errno.Enotdir);
            if (found is null || !FileKinds.IsRegular(found))
                continue;
            using var file = TreeEntry.Adopt(found);
            if (count == MaxFiles || (bytes += file.Status.Size) > MaxBytes)
                throw new IOException($"there are more than {MaxFiles} of them, or more than {MaxBytes >> 20} MiB");
            using var parent = OpenParent(target, path);
            if (parent is not null)
                Copy(file, parent, Path.GetFileName(path));
        }
    }

    static FileSystemEnumerable<string> Walk(string layer) =>
        new(
            layer,
            (ref entry) => entry.ToFullPath()[entry.RootDirectory.Length..].TrimStart('/'),
            new() { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint }
        )
        {
            ShouldIncludePredicate = (ref entry) => !entry.IsDirectory,
            ShouldRecursePredicate = (ref entry) => entry.FileName is not ("node_modules" or "site-packages"),
        };

    static SafeFileHandle? OpenParent(RootedTree tree, string path) =>
        tree.TryOpen(Path.GetDirectoryName(path) ?? "", Libc.OPath | Libc.ODirectory, Errno.Enotdir);

    static bool IsMissing(RootedTree tree, string path)
    {
        using var parent = OpenParent(tree, path);
        using var there = parent is null ? null : tree.TryOpen(path, Libc.OPath | Libc.ONofollow);
        return parent is not null && there is null;
    }

    static void Copy(TreeEntry file, SafeFileHandle parent, string name)
    {
        var flags = Libc.OWronly | Libc.OCreat | Libc.OExcl | Libc.ONofollow | Libc.OCloexec;
        using FileStream content = new(file.Open(Libc.ORdonly), FileAccess.Read, bufferSize: 0);
        var descriptor = SyscallException.Check(Libc.OpenAt(parent, name, flags, 0), "openat", name);
        using FileStream copy = new(new SafeFileHandle(descriptor, ownsHandle: true), FileAccess.Write, bufferSize: 0);
        try
        {
            content.CopyTo(copy);
            SyscallException.Check(Libc.Fchown(copy.SafeFileHandle, file.Status.Uid, file.Status.Gid), "fchown", name);
            SyscallException.Check(Libc.Fchmod(copy.SafeFileHandle, file.Status.Mode & Permissions), "fchmod", name);
            File.SetLastWriteTimeUtc(copy.SafeFileHandle, File.GetLastWriteTimeUtc(content.SafeFileHandle));
        }
        catch (IOException)
        {
            _ = Libc.UnlinkAt(parent, name, 0); // a browser would cache a partial one for good
            throw;
        }
    }

    /// <summary>Hexadecimal with a letter, as of webpack, Django and Rails, or esbuild's eight capitals and digits.</summary>
    [GeneratedRegex(@"((\A|[/.-])(?=[0-9]*[a-f])[0-9a-f]{8,64}|-[A-Z2-7]{8})" + Extension)]
    private static partial Regex ClearHash();

    /// <summary>Vite's eight characters, or digits alone. Elsewhere those could be the name of a program's module.</summary>
    [GeneratedRegex(
        @"(\A|/)((assets|static|staticfiles|immutable|_astro)/(.*[.-])|_nuxt/(.*[/.-])?)"
            + @"((?=.[A-Za-z0-9_-]{0,6}[A-Z0-9])[A-Za-z0-9_-]{8}|[0-9]{8,64})"
            + Extension
    )]
    private static partial Regex HashAmongAssets();
}
