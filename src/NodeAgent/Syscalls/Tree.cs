using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeAgent.Syscalls;

/// <summary>
/// Removes a directory of ours with all that is in it, mounts first. Links are removed, never followed, and nothing is removed through a mount. What containers made there may
/// have names that are no text and lie deeper than any path leads: it is removed by descriptors and by the names' own bytes.
/// </summary>
static class Tree
{
    const int BufferBytes = 8 * 1024;

    /// <summary>Below this a directory is moved up and emptied there: no descriptor and no stack is held for each level that somebody makes.</summary>
    const int Deepest = 64;

    /// <summary>Who goes on writing there, by a descriptor that was handed on, must not hold up everybody else: the next try goes on from here.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    // struct linux_dirent64 (getdents64(2)): the length of an entry, and where its name begins.
    const int LengthAt = 16, NameAt = 19;

    static long _moved;

    public static void Remove(string path)
    {
        if (!Directory.Exists(path))
            return;
        Unmount(path);
        Delete(path);
    }

    /// <summary>Removes a directory in which nothing is mounted; one that is not there is fine.</summary>
    /// <exception cref="IOException">Something is: that stays.</exception>
    public static void Delete(string path, TimeSpan? patience = null)
    {
        if (!Directory.Exists(path))
            return;
        if (MountTable.IsMountPoint(path))
            throw Mounted(path);
        var until = Environment.TickCount64 + (long)(patience ?? Patience).TotalMilliseconds;
        while (true)
        {
            using SafeFileHandle top = new(SyscallException.Check(Libc.Open(path, Libc.ORdonly | Libc.ODirectory | Libc.OCloexec, 0), "open", path), ownsHandle: true);
            if (new Removal(path, top, until).IsEmptied(top, Deepest))
                break;
        }

        Directory.Delete(path);
    }

    /// <summary>Takes off what is mounted below a directory; its files stay.</summary>
    public static void Unmount(string path)
    {
        foreach (var mount in MountTable.Below(path))
            Mounts.Detach(mount);
    }

    static IOException Mounted(string path) => new($"{path} is not removed: it is a mount point");

    readonly struct Removal(string path, SafeFileHandle top, long until)
    {
        /// <summary>Removes what is in a directory. True when nothing was.</summary>
        public bool IsEmptied(SafeFileHandle directory, int deepest)
        {
            var buffer = new byte[BufferBytes];
            var isEmpty = true;
            while (SyscallException.Check((int)Libc.GetDents64(directory, buffer, BufferBytes), "getdents64", path) is > 0 and var read)
            {
                if (Environment.TickCount64 > until)
                    throw new IOException($"{path} is not removed yet: it is very large, or still being written to");
                for (var at = 0; at < read; at += BinaryPrimitives.ReadUInt16LittleEndian(buffer.AsSpan(at + LengthAt)))
                {
                    var name = buffer.AsSpan(at + NameAt);
                    name = name[..(name.IndexOf((byte)0) + 1)];
                    if (name.SequenceEqual(".\0"u8) || name.SequenceEqual("..\0"u8))
                        continue;
                    isEmpty = false;
                    Remove(directory, name, deepest);
                }
            }

            return isEmpty;
        }

        // What is left of it goes with the next look at the top.
        void Remove(SafeFileHandle directory, ReadOnlySpan<byte> name, int deepest)
        {
            if (IsUnlinked(directory, name, 0, Errno.Eisdir) || IsUnlinked(directory, name, Libc.AtRemovedir, Errno.Enotempty))
                return;
            if (deepest == 0)
            {
                MoveUp(directory, name);
                return;
            }

            using (SafeFileHandle below = new(SyscallException.Check(Libc.OpenAt(directory, name, Libc.ORdonly | Libc.ODirectory | Libc.ONofollow | Libc.OCloexec, 0), "openat", path), ownsHandle: true))
                IsEmptied(below, deepest - 1);
            IsUnlinked(directory, name, Libc.AtRemovedir, Errno.Enotempty);
        }

        /// <returns>False for the errno that has something else follow.</returns>
        bool IsUnlinked(SafeFileHandle directory, ReadOnlySpan<byte> name, int flags, int other)
        {
            if (Libc.UnlinkAt(directory, name, flags) == 0)
                return true;
            var errno = Marshal.GetLastPInvokeError();
            if (errno == other)
                return false;
            if (errno == Errno.Ebusy)
                throw Mounted(path); // the kernel's word for what has a mount on it (rmdir(2))
            return errno == Errno.Enoent ? true : throw new SyscallException("unlinkat", errno, path);
        }

        void MoveUp(SafeFileHandle directory, ReadOnlySpan<byte> name)
        {
            while (Libc.RenameAt(directory, name, top, System.Text.Encoding.ASCII.GetBytes($".{Interlocked.Increment(ref _moved)}\0")) != 0)
            {
                var errno = Marshal.GetLastPInvokeError();
                if (errno == Errno.Ebusy)
                    throw Mounted(path);
                if (errno is not (Errno.Eexist or Errno.Enotempty or Errno.Enotdir)) // a name that is taken
                    throw new SyscallException("renameat", errno, path);
            }
        }
    }
}
