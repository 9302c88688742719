using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Contracts.Native;

namespace Orchestrator.Store.Raft.Wal;

/// <summary>What a log needs of Linux and .NET has no word for.</summary>
static class DiskCalls
{
    // EINTR, ENOSPC, EOPNOTSUPP and EDQUOT.
    const int Interrupted = 4, NoSpace = 28, NotSupported = 95, OverQuota = 122;

    // Looked up as a C program would, not in libc alone: what is preloaded to trace or slow down a disk sees it too.
    static readonly FlushCall Fdatasync = Marshal.GetDelegateForFunctionPointer<FlushCall>(NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), "fdatasync"));

    [UnmanagedFunctionPointer(CallingConvention.Cdecl, SetLastError = true)]
    delegate int FlushCall(SafeFileHandle file);

    public static bool IsFull(IOException error) => error.HResult is NoSpace or OverQuota;

    /// <summary>Returns when the disk has the file's bytes. Unlike fsync(2), it does not wait for the time of the last change as well. Source: fdatasync(2).</summary>
    /// <exception cref="IOException">It has not taken them.</exception>
    public static void FlushData(SafeFileHandle file, string path)
    {
        while (Fdatasync(file) != 0) ThrowUnlessInterrupted("fdatasync", path);
    }

    /// <summary>Has the disk set bytes aside for a file, where the file system can. They read as zeros. Source: fallocate(2).</summary>
    /// <exception cref="IOException">It has no room, or is broken.</exception>
    public static void Allocate(SafeFileHandle file, string path, long offset, long length)
    {
        while (Libc.Fallocate(file, 0, offset, length) != 0 && Marshal.GetLastPInvokeError() != NotSupported) ThrowUnlessInterrupted("fallocate", path);
    }

    static void ThrowUnlessInterrupted(string call, string path)
    {
        var errno = Marshal.GetLastPInvokeError();
        if (errno != Interrupted) throw new IOException($"{call}({path}): errno {errno}, {new Win32Exception(errno).Message}", errno);
    }
}
