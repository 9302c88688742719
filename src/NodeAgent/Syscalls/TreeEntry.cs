using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeAgent.Syscalls;

/// <summary>
/// A file, directory or link of a tree, held by an O_PATH descriptor. Containers may change it meanwhile, so no
/// path is resolved and no link is followed.
/// </summary>
sealed class TreeEntry : IDisposable
{
    public const uint TypeMask = 0xF000,
        DirectoryType = 0x4000,
        FileType = 0x8000,
        LinkType = 0xA000;

    /// <summary>A descriptor and a stack frame are held for each level.</summary>
    public const int MaxDepth = 256;

    const int MaxLinkBytes = 4096;
    const int ListingBytes = 32 * 1024;

    // struct linux_dirent64 (getdents64(2)).
    const int RecordLengthOffset = 16,
        NameOffset = 19;

    readonly TreeEntry? _parent;
    readonly int _depth;

    TreeEntry(int descriptor, TreeEntry? parent, ByteString name)
    {
        (Handle, _parent, Name, _depth) = (new(descriptor, ownsHandle: true), parent, name, parent?._depth + 1 ?? 0);
        Check(Libc.Statx(Handle, "", Libc.AtEmptyPath, Libc.StatxBasicStats, out var status), "statx");
        Status = status;
    }

    public SafeFileHandle Handle { get; }

    public ByteString Name { get; }

    /// <summary>As it was when it was opened.</summary>
    public Libc.FileStatus Status { get; }

    public uint Type => Status.Mode & TypeMask;

    /// <summary>Equal for the hard links of one file; null for a file with one name.</summary>
    public (ulong Device, ulong Inode)? SharedInode =>
        Type != DirectoryType && Status.Links > 1 ? (Status.FileSystem, Status.Inode) : null;

    /// <summary>makedev(3).</summary>
    public ulong Device =>
        ((Status.DeviceMajor & 0xfffUL) << 8) | (Status.DeviceMinor & 0xffUL) | ((Status.DeviceMinor & ~0xffUL) << 12);

    /// <summary>The names that lead to it from the root.</summary>
    public IEnumerable<ByteString> Names => _parent?.Names.Append(Name) ?? [];

    /// <summary>Leads to this very entry, also if it is a link.</summary>
    public string ProcPath =>
        string.Create(CultureInfo.InvariantCulture, $"/proc/self/fd/{Handle.DangerousGetHandle()}");

    public static TreeEntry Root(string directory) =>
        new(
            SyscallException.Check(
                Libc.Open(directory, Libc.OPath | Libc.ODirectory | Libc.OCloexec, 0),
                "open",
                directory
            ),
            null,
            ByteString.Empty
        );

    /// <summary>Takes over an O_PATH descriptor.</summary>
    public static TreeEntry Adopt(SafeFileHandle handle)
    {
        handle.SetHandleAsInvalid();
        return new((int)handle.DangerousGetHandle(), null, ByteString.Empty);
    }

    public static byte[] Terminated(ByteString name) => [.. name.Span, 0];

    /// <summary>Null if there is none.</summary>
    public TreeEntry? Child(ByteString name)
    {
        if (_depth >= MaxDepth)
            throw new IOException($"directories are nested more than {MaxDepth} deep");
        var descriptor = Libc.OpenAt(Handle, Terminated(name), Libc.OPath | Libc.ONofollow | Libc.OCloexec, 0);
        if (descriptor < 0 && Marshal.GetLastPInvokeError() == Errno.Enoent)
            return null;
        TreeEntry child = new(Check(descriptor, "openat"), this, name);
        if (!FileKinds.IsMountRoot(child.Handle))
            return child;
        child.Dispose();
        throw new IOException($"a filesystem is mounted at {child} in the volume; unmount it first");
    }

    public SafeFileHandle Open(int flags) =>
        new(Check(Libc.Open(ProcPath, flags | Libc.OCloexec, 0), "open"), ownsHandle: true);

    /// <summary>The names in a directory, sorted by their bytes.</summary>
    public List<ByteString> List()
    {
        using var directory = Open(Libc.ORdonly | Libc.ODirectory);
        List<ByteString> names = [];
        var buffer = new byte[ListingBytes];
        while ((int)Libc.GetDents64(directory, buffer, ListingBytes) is var read and not 0)
        {
            if (read < 0 && Marshal.GetLastPInvokeError() == Errno.Enoent)
                break; // deleted meanwhile
            for (var (at, end) = (0, Check(read, "getdents64")); at < end; )
            {
                var name = buffer.AsSpan(at + NameOffset);
                name = name[..name.IndexOf((byte)0)];
                if (!name.SequenceEqual("."u8) && !name.SequenceEqual(".."u8))
                    names.Add(ByteString.CopyFrom(name));
                at += BinaryPrimitives.ReadUInt16LittleEndian(buffer.AsSpan(at + RecordLengthOffset));
            }
        }

        names.Sort(static (left, right) => left.Span.SequenceCompareTo(right.Span));
        return [.. names.Distinct()];
    }

    public CopyEntry Describe()
    {
        CopyEntry entry = new()
        {
            Name = Name,
            Type = Type,
            Size = Type == FileType ? Status.Size : 0,
            Device = Device,
        };
        if (Type == LinkType)
        {
            Span<byte> target = stackalloc byte[MaxLinkBytes];
            var length = Check((int)Libc.ReadlinkAt(Handle, "\0"u8, target, MaxLinkBytes), "readlinkat");
            entry.LinkTarget = ByteString.CopyFrom(target[..length]);
        }

        return entry;
    }

    public int Check(int result, string call) =>
        result >= 0 ? result : throw new SyscallException(call, Marshal.GetLastPInvokeError(), ToString());

    /// <summary>For messages. Users choose the names, so control characters are replaced.</summary>
    public override string ToString() =>
        string.Concat(
            ("/" + string.Join('/', Names.Select(name => Encoding.UTF8.GetString(name.Span)))).Select(letter =>
                char.IsControl(letter) ? '?' : letter
            )
        );

    public void Dispose() => Handle.Dispose();
}
