using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Orchestrator.Contracts.Native;

static partial class Libc
{
    public const int SigKill = 9,
        SigUsr1 = 10,
        SigTerm = 15;
    public const int FDupfdCloexec = 1030;
    public const int NoSuchProcess = 3;
    public const int PrSetName = 15;

    /// <exception cref="IOException">The result is negative.</exception>
    public static int Check(long result, string call) =>
        result >= 0 ? (int)result : throw new IOException($"{call} failed: {Marshal.GetLastPInvokeErrorMessage()}");

    public static SafeFileHandle Own(int descriptor, string call) => new(Check(descriptor, call), ownsHandle: true);

    [LibraryImport("libc", EntryPoint = "umask")]
    public static partial uint Umask(uint mask);

    [LibraryImport("libc", EntryPoint = "dup2", SetLastError = true)]
    public static partial int Dup2(SafeHandle file, int target);

    [LibraryImport("libc", EntryPoint = "sendmsg", SetLastError = true)]
    public static partial nint Sendmsg(SafeHandle socket, ref MessageHeader message, int flags);

    [LibraryImport("libc", EntryPoint = "setsid", SetLastError = true)]
    public static partial int Setsid();

    [LibraryImport(
        "libc",
        EntryPoint = "memfd_create",
        SetLastError = true,
        StringMarshalling = StringMarshalling.Utf8
    )]
    public static partial int MemfdCreate(string name, uint flags);

    [LibraryImport("libc", EntryPoint = "setenv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Setenv(string name, string value, int overwrite);

    [LibraryImport("libc", EntryPoint = "execv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Execv(string path, string?[] arguments);

    [LibraryImport("libc", EntryPoint = "prctl", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Prctl(int operation, string argument);

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    public static partial int MallocTrim(nuint pad);

    [LibraryImport("libc", EntryPoint = "adjtimex")]
    public static partial int Adjtimex([In, Out] byte[] timex);
}
