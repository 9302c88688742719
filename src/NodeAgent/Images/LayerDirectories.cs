using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Images;

/// <summary>
/// The attributes of a layer's directories that can be set only after unpacking. Each new entry changes its directory's
/// time. And overlayfs shows the owner and mode of the topmost directory, so one that the tar does not list must get
/// those of the layer below, as with containerd.
/// </summary>
sealed class LayerDirectories
{
    /// <summary>The time of each; null for one that the tar does not list.</summary>
    readonly Dictionary<string, Libc.TimeSpec?> _directories = [];

    public void AddListed(string path, Libc.TimeSpec modified) => _directories[path] = modified;

    /// <summary>Notes the directory of an entry, and its parents.</summary>
    public void AddParent(string path)
    {
        while (path.Length > 0 && _directories.TryAdd(path, null))
            path = path[..Math.Max(0, path.LastIndexOf('/'))];
    }

    public void Apply(string layer, IEnumerable<string> lowerTopFirst)
    {
        using RootedTree tree = new(layer);
        var inheriting = _directories.Where(each => each.Value is null).Select(each => each.Key).ToHashSet();
        foreach (var lower in lowerTopFirst.TakeWhile(_ => inheriting.Count > 0))
        {
            using RootedTree below = new(lower);
            inheriting.RemoveWhere(path => Inherit(tree, below, path));
        }

        foreach (var (path, modified) in _directories)
        {
            if (modified is not { } time)
                continue;
            using var directory = Open(tree, path, Libc.ODirectory);
            if (directory is not null)
                SetTime(directory, path, time);
        }
    }

    /// <returns>False if the lower layer has nothing at the path.</returns>
    static bool Inherit(RootedTree tree, RootedTree below, string path)
    {
        using var source = Open(below, path, Libc.OPath);
        if (source is null)
            return false;
        using var directory = FileKinds.IsDirectory(source) ? Open(tree, path, Libc.ODirectory) : null;
        if (directory is null)
            return true;
        var (owner, group, mode) = FileKinds.Permissions(source);
        SyscallException.Check(Libc.Fchown(directory, owner, group), "fchown", path);
        SyscallException.Check(Libc.Fchmod(directory, (uint)mode), "fchmod", path);
        SetTime(directory, path, FileKinds.Modified(source));
        return true;
    }

    /// <summary>Null if the path leads through a link or a file: then it names another directory, or none.</summary>
    static SafeFileHandle? Open(RootedTree tree, string path, int flags)
    {
        try
        {
            return tree.TryOpen(path, flags | Libc.ONofollow, tolerate: Errno.Enotdir, followLinks: false);
        }
        catch (SyscallException link) when (link.Errno == Errno.Eloop)
        {
            return null;
        }
    }

    static void SetTime(SafeFileHandle directory, string path, Libc.TimeSpec time) =>
        SyscallException.Check(Libc.UtimensAt(directory, "", [time, time], Libc.AtEmptyPath), "utimensat", path);
}
