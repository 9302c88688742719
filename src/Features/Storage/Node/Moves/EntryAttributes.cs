using System.Runtime.InteropServices;
using Google.Protobuf;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes.Moves;

/// <summary>Reads and sets an entry's owner, mode, modification time and extended attributes, ACLs included.</summary>
static class EntryAttributes
{
    /// <summary>The kernel's limit for a value, and for a list of names (xattr(7)).</summary>
    const int MaxXattrBytes = 64 * 1024;

    /// <summary>utimensat(2): leave this time as it is.</summary>
    const long OmitTime = (1 << 30) - 2;

    [ThreadStatic]
    static byte[]? _buffer;

    static byte[] Buffer => _buffer ??= new byte[MaxXattrBytes];

    public static CopyAttributes Read(TreeEntry entry)
    {
        CopyAttributes attributes = new()
        {
            Mode = entry.Status.Mode & ~TreeEntry.TypeMask,
            Uid = entry.Status.Uid,
            Gid = entry.Status.Gid,
            ModifiedSeconds = entry.Status.ModifiedSeconds,
            ModifiedNanoseconds = entry.Status.ModifiedNanoseconds,
        };
        foreach (var name in XattrNames(entry))
        {
            var length = (int)Libc.Getxattr(entry.ProcPath, TreeEntry.Terminated(name), Buffer, MaxXattrBytes);
            if (length < 0 && Marshal.GetLastPInvokeError() == Errno.Enodata)
                continue; // removed meanwhile
            var value = ByteString.CopyFrom(Buffer, 0, entry.Check(length, "getxattr"));
            attributes.Xattrs.Add(new CopyXattr { Name = name, Value = value });
        }

        return attributes;
    }

    // In this order: chown(2) clears set-id bits and file capabilities, and an ACL changes the mode.
    public static void Write(TreeEntry entry, CopyAttributes attributes)
    {
        var path = entry.ProcPath;
        entry.Check(Libc.FchownAt(entry.Handle, "", attributes.Uid, attributes.Gid, Libc.AtEmptyPath), "chown");
        foreach (var name in XattrNames(entry).Except(attributes.Xattrs.Select(each => each.Name)))
            entry.Check(Libc.Removexattr(path, TreeEntry.Terminated(name)), "removexattr");
        foreach (var (name, value) in attributes.Xattrs.Select(each => (TreeEntry.Terminated(each.Name), each.Value)))
            entry.Check(Libc.Setxattr(path, name, value.Span, (nuint)value.Length, 0), "setxattr");
        if (entry.Type != TreeEntry.LinkType)
            File.SetUnixFileMode(path, (UnixFileMode)attributes.Mode);
        Libc.TimeSpec[] times =
        [
            new() { Nanoseconds = OmitTime },
            new() { Seconds = attributes.ModifiedSeconds, Nanoseconds = attributes.ModifiedNanoseconds },
        ];
        entry.Check(Libc.UtimensAt(Libc.AtFdCwd, path, times, 0), "utimensat");
    }

    static List<ByteString> XattrNames(TreeEntry entry)
    {
        var length = (int)Libc.Listxattr(entry.ProcPath, Buffer, MaxXattrBytes);
        if (length == 0 || (length < 0 && Marshal.GetLastPInvokeError() == Errno.Enotsup))
            return [];
        ReadOnlySpan<byte> list = Buffer.AsSpan(0, entry.Check(length, "listxattr") - 1);
        List<ByteString> names = [];
        foreach (var range in list.Split((byte)0))
        {
            if (!BelongsToNode(list[range]))
                names.Add(ByteString.CopyFrom(list[range]));
        }

        names.Sort(static (left, right) => left.Span.SequenceCompareTo(right.Span));
        return names;
    }

    static bool BelongsToNode(ReadOnlySpan<byte> name) =>
        name.SequenceEqual("security.selinux"u8)
        || name.StartsWith("btrfs."u8)
        || name.StartsWith("trusted.orchestrator."u8);
}
