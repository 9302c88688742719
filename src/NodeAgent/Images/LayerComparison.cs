using System.IO.Enumeration;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.Oci.Archives;

namespace Orchestrator.NodeAgent.Images;

/// <summary>
/// Compares an unpacked layer with its archive, and writes nothing. An unusual archive, as one that lists a path twice,
/// may differ although the layer is intact; <see cref="LayerRepair"/> then finds nothing to replace.
/// </summary>
sealed class LayerComparison(RootedTree tree, TarStream tar)
{
    const int BufferBytes = 64 << 10;

    readonly byte[] _expected = new byte[BufferBytes],
        _actual = new byte[BufferBytes];
    readonly HashSet<string> _paths = [];

    public static bool Matches(string directory, Stream archive, CancellationToken cancel)
    {
        try
        {
            using RootedTree tree = new(directory);
            TarStream tar = new(archive);
            LayerComparison comparison = new(tree, tar);
            while (tar.Next() is { } header)
            {
                cancel.ThrowIfCancellationRequested();
                if (!comparison.Matches(header))
                    return false;
            }

            return CountEntries(directory) == comparison._paths.Count;
        }
        catch (IOException)
        {
            return false;
        }
    }

    bool Matches(TarHeader header)
    {
        var path = LayerExtractor.Clean(header.Path);
        var name = Path.GetFileName(path);
        if (name == LayerExtractor.OpaqueMarker)
        {
            using var parent = Open(ParentOf(path));
            return parent is not null && LayerChecksum.Xattr(parent, LayerExtractor.OpaqueXattr).Length > 0;
        }

        if (name.StartsWith(LayerExtractor.WhiteoutPrefix, StringComparison.Ordinal))
        {
            using var whiteout = Open(Path.Join(ParentOf(path), name.AsSpan(LayerExtractor.WhiteoutPrefix.Length)));
            return whiteout is { Type: Libc.SIfchr, Device: 0 };
        }

        using var entry = Open(path);
        if (entry is null)
            return false;
        return header.Kind switch
        {
            TarKind.File => HasAttributes(entry, header, TreeEntry.FileType) && HasContent(entry),
            TarKind.Directory => HasAttributes(entry, header, TreeEntry.DirectoryType),
            TarKind.SymbolicLink => entry.Describe().LinkTarget.ToStringUtf8() == header.LinkTarget,
            TarKind.HardLink => IsLinked(entry, header.LinkTarget),
            TarKind.CharacterDevice => entry.Type == Libc.SIfchr,
            TarKind.BlockDevice => entry.Type == Libc.SIfblk,
            TarKind.Fifo => entry.Type == Libc.SIfifo,
        };
    }

    TreeEntry? Open(string path)
    {
        for (var seen = path; seen.Length > 0 && _paths.Add(seen); )
            seen = ParentOf(seen);
        return tree.TryOpen(path, Libc.OPath | Libc.ONofollow) is { } handle ? TreeEntry.Adopt(handle) : null;
    }

    static bool HasAttributes(TreeEntry entry, TarHeader header, uint type) =>
        entry.Status.Mode == (type | (header.Mode & ~TreeEntry.TypeMask))
        && (entry.Status.Uid, entry.Status.Gid) == (header.Uid, header.Gid)
        && header
            .Xattrs.Where(each => each.Key == LayerExtractor.CapabilityXattr)
            .All(each => LayerChecksum.Xattr(entry, each.Key).SequenceEqual(each.Value));

    bool HasContent(TreeEntry entry)
    {
        using FileStream file = new(entry.Open(Libc.ORdonly), FileAccess.Read, bufferSize: 0);
        for (int read; (read = tar.Read(_expected)) > 0; )
        {
            file.ReadExactly(_actual, 0, read);
            if (!_actual.AsSpan(0, read).SequenceEqual(_expected.AsSpan(0, read)))
                return false;
        }

        return file.Position == entry.Status.Size;
    }

    bool IsLinked(TreeEntry entry, string target)
    {
        using var other = Open(LayerExtractor.Clean(target));
        return other?.Status.Inode == entry.Status.Inode;
    }

    static int CountEntries(string directory) =>
        new FileSystemEnumerable<bool>(
            directory,
            static (ref _) => true,
            new() { RecurseSubdirectories = true, AttributesToSkip = 0 }
        )
        {
            ShouldRecursePredicate = static (ref entry) => !entry.Attributes.HasFlag(FileAttributes.ReparsePoint),
        }.Count();

    static string ParentOf(string path) => path[..Math.Max(0, path.LastIndexOf('/'))];
}
