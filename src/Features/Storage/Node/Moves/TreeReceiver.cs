using System.Runtime.InteropServices;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes.Moves;

/// <summary>
/// Applies a <see cref="TreeSender"/>'s changes to a new directory, and reads back what it writes. The sender is
/// another node, so nothing that it says can lead outside the directory.
/// </summary>
sealed class TreeReceiver : IDisposable
{
    const uint OwnerOnly = 0x1C0; // 0700, until the entry is closed

    /// <summary>How much may be written between two looks at the free space.</summary>
    const long SpaceCheckBytes = 4 << 20;

    /// <summary>What an entry is taken to cost, so that many small files are counted too.</summary>
    const long EntryBytes = 4096;

    readonly TreeEntry _root;
    readonly Action _requireSpace;
    readonly Stack<TreeEntry> _open = new();
    readonly byte[] _buffer = new byte[FileDelta.ChunkBytes];
    SafeFileHandle? _file;
    long _unchecked;

    /// <param name="requireSpace">Throws when the disk is too full to go on.</param>
    public TreeReceiver(string directory, Action requireSpace) =>
        (_root, _requireSpace) = (TreeEntry.Root(PrivateDirectory.Make(directory)), requireSpace);

    TreeEntry Current => _open.TryPeek(out var entry) ? entry : _root;

    SafeFileHandle CurrentFile => _file ?? throw new InvalidDataException($"{Current} is not a regular file");

    public void Apply(CopyChange change)
    {
        switch (change.ChangeCase)
        {
            case CopyChange.ChangeOneofCase.Open:
                Open(change.Open);
                break;
            case CopyChange.ChangeOneofCase.Close:
                Close(change.Close);
                break;
            case CopyChange.ChangeOneofCase.Remove:
                Remove(Current, Checked(change.Remove));
                break;
            case CopyChange.ChangeOneofCase.Link:
                Remove(Current, Checked(change.Link.Name));
                Link(_root, [.. change.Link.Target], change.Link.Name);
                break;
            case CopyChange.ChangeOneofCase.Chunk:
                Write(change.Chunk);
                break;
            case CopyChange.ChangeOneofCase.Hole:
                var hole = change.Hole;
                Current.Check(Libc.Fallocate(CurrentFile, Libc.PunchHole, hole.Offset, hole.Length), "fallocate");
                break;
            case CopyChange.ChangeOneofCase.None:
                throw new InvalidDataException("the sending node runs a newer version; upgrade this one");
        }
    }

    /// <summary>Makes the current file share the blocks of a file on this node (ioctl_ficlone(2)).</summary>
    /// <returns>False if the filesystem can't, as btrfs between files with and without checksums. The file is then a hole.</returns>
    public bool TryReflink(TreeEntry source)
    {
        using var file = source.Open(Libc.ORdonly);
        RandomAccess.SetLength(CurrentFile, 0);
        if (Libc.Ioctl(CurrentFile, Libc.Ficlone, file) == 0)
            return true;
        if (Marshal.GetLastPInvokeError() is not (Errno.Einval or Errno.Enotsup))
            source.Check(-1, "reflink");
        RandomAccess.SetLength(CurrentFile, source.Status.Size);
        return false;
    }

    public void Dispose()
    {
        _file?.Dispose();
        foreach (var entry in _open.Append(_root))
            entry.Dispose();
    }

    void Open(CopyEntry wanted)
    {
        var (parent, name) = (Current, TreeEntry.Terminated(Checked(wanted.Name)));
        if (wanted.Replace)
        {
            Spend(EntryBytes);
            Remove(parent, wanted.Name);
            parent.Check(
                wanted.Type switch
                {
                    TreeEntry.DirectoryType => Libc.MkdirAt(parent.Handle, name, OwnerOnly),
                    TreeEntry.LinkType => Libc.SymlinkAt(TreeEntry.Terminated(wanted.LinkTarget), parent.Handle, name),
                    _ => Libc.MknodAt(
                        parent.Handle,
                        name,
                        (wanted.Type & TreeEntry.TypeMask) | OwnerOnly,
                        wanted.Device
                    ),
                },
                "create an entry in"
            );
        }

        var entry = parent.Child(wanted.Name) ?? throw new InvalidDataException($"an entry of {parent} is missing");
        _open.Push(entry);
        if (entry.Type != wanted.Type)
            throw new InvalidDataException($"{entry} has an unexpected type");
        if (entry.Type != TreeEntry.FileType)
            return;
        _file = entry.Open(Libc.ORdwr);
        RandomAccess.SetLength(_file, wanted.Size);
    }

    void Close(CopyAttributes attributes)
    {
        _file?.Dispose();
        _file = null;
        EntryAttributes.Write(Current, attributes);
        if (_open.TryPop(out var entry))
            entry.Dispose();
    }

    void Write(CopyChunk chunk)
    {
        foreach (var write in chunk.Writes)
        {
            Spend(write.Data.Length);
            RandomAccess.Write(CurrentFile, write.Data.Span, write.Offset);
        }

        var read = RandomAccess.Read(CurrentFile, _buffer.AsSpan(0, (int)chunk.Range.Length), chunk.Range.Offset);
        if (FileDelta.HashOf(_buffer.AsSpan(0, read)) != chunk.Hash)
            throw new IOException($"verification failed: the copy of {Current} differs at byte {chunk.Range.Offset}");
    }

    // A step through a symbolic link fails: its descriptor is no directory.
    void Link(TreeEntry directory, ReadOnlySpan<ByteString> target, ByteString name)
    {
        if (target is [var last])
        {
            var (from, to) = (TreeEntry.Terminated(Checked(last)), TreeEntry.Terminated(name));
            Current.Check(Libc.LinkAt(directory.Handle, from, Current.Handle, to, 0), "linkat");
            return;
        }

        using var next = (target.IsEmpty ? null : directory.Child(Checked(target[0])))
            ?? throw new InvalidDataException($"the target of a hard link in {Current} is missing");
        Link(next, target[1..], name);
    }

    static void Remove(TreeEntry directory, ByteString name)
    {
        var terminated = TreeEntry.Terminated(name);
        var result = Libc.UnlinkAt(directory.Handle, terminated, 0);
        if (result == 0 || Marshal.GetLastPInvokeError() == Errno.Enoent)
            return;
        if (Marshal.GetLastPInvokeError() != Errno.Eisdir)
            directory.Check(result, "unlinkat");
        using var child = directory.Child(name)!; // nothing else changes the copy
        foreach (var below in child.List())
            Remove(child, below);
        directory.Check(Libc.UnlinkAt(directory.Handle, terminated, Libc.AtRemovedir), "unlinkat");
    }

    void Spend(long bytes)
    {
        if ((_unchecked += bytes) < SpaceCheckBytes)
            return;
        _unchecked = 0;
        _requireSpace();
    }

    static ByteString Checked(ByteString name) =>
        name.Span is [] or [(byte)'.'] or [(byte)'.', (byte)'.'] || name.Span.ContainsAny((byte)'/', (byte)0)
            ? throw new InvalidDataException("the sending node sent an invalid file name")
            : name;
}
