using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Text;

namespace Orchestrator.Contracts;

/// <summary>
/// Makes the names in a directory durable: fsync(2) of a renamed file alone does not keep its new name.
/// </summary>
public static class DirectoryFlush
{
    // open(2). Linux has the same value on every architecture that .NET runs on.
    static int ReadOnlyCloseOnExec => OperatingSystem.IsMacOS() ? 0x1000000 : 0x80000;

    // A directory that may be written but not read, or on a filesystem that can't flush one, such as some network shares.
    const int AccessDenied = 13, NotSupported = 22;

    /// <exception cref="IOException">open or fsync of the directory failed; the message has the call and errno.</exception>
    public static void Flush(string directory)
    {
        if (OperatingSystem.IsWindows()) return; // it has no such call
        var descriptor = Open(Encoding.UTF8.GetBytes(directory + '\0'), ReadOnlyCloseOnExec);
        if (descriptor < 0)
        {
            if (Marshal.GetLastPInvokeError() == AccessDenied) return;
            throw Failed("open", directory);
        }

        try
        {
            if (Fsync(descriptor) != 0 && Marshal.GetLastPInvokeError() != NotSupported)
            {
                throw Failed("fsync", directory);
            }
        }
        finally
        {
            _ = Close(descriptor);
        }
    }

    static IOException Failed(string call, string directory)
    {
        var errno = Marshal.GetLastPInvokeError();
        return new IOException($"{call}({directory}): errno {errno}, {new Win32Exception(errno).Message}");
    }

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    static extern int Open(byte[] path, int flags);

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    static extern int Fsync(int descriptor);

    [DllImport("libc", EntryPoint = "close", SetLastError = true)]
    static extern int Close(int descriptor);
}
