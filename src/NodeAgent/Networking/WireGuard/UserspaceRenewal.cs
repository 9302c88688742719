using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Networking.WireGuard;

/// <summary>
/// Restarts a wireguard-go that runs replaced code. Its TUN device is persistent meanwhile, so the routes stay, and
/// connections see a few lost packets instead of an unreachable network.
/// </summary>
static partial class UserspaceRenewal
{
    const int SysPidfdSendSignal = 424,
        SysPidfdOpen = 434,
        SysPidfdGetfd = 438,
        TunSetPersist = 0x400454cb,
        SigKill = 9;

    static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(10);
    const int MaxPolls = 1000;

    /// <param name="device">It exists.</param>
    /// <param name="remove">Deletes the device after a failure, so that the next attempt creates it.</param>
    public static async Task RunAsync(
        string device,
        Func<CancellationToken, Task> start,
        Action remove,
        CancellationToken cancel
    )
    {
        FileInfo control = new($"/var/run/wireguard/{device}.sock");
        if (!control.Exists)
            return; // the kernel's
        if (Find(device) is { } old) // without one, an earlier renewal was interrupted
        {
            if (ReplacedLibraries.Find(old, control.LastWriteTimeUtc) is null)
                return;
            SetPersistent(old, true);
            using var handle = Open(old);
            SyscallException.Check(Syscall(SysPidfdSendSignal, handle.DangerousGetHandle(), SigKill), "kill", device);
            for (var polls = 0; polls < MaxPolls && !HasExited(old); polls++)
                await Task.Delay(Poll, cancel);
        }

        try
        {
            await start(cancel);
            // Its parent exits before the kernel shows the new command line.
            for (var polls = 0; polls < MaxPolls && Find(device) is null; polls++)
                await Task.Delay(Poll, cancel);
            SetPersistent(Find(device) ?? throw new IOException("wireguard-go exited after its restart"), false);
        }
        catch (Exception failure) when (failure is IOException or TimeoutException)
        {
            remove();
            throw;
        }
    }

    internal static int? Find(string device)
    {
        foreach (var directory in Directory.EnumerateDirectories("/proc"))
        {
            // Any user can choose a command line.
            if (
                int.TryParse(Path.GetFileName(directory), CultureInfo.InvariantCulture, out var process)
                && Read(process, "cmdline").EndsWith($"/wireguard-go\0{device}\0", StringComparison.Ordinal)
                && TunOf(process) is { } tun
                && Read(process, $"fdinfo/{tun}").Contains($"iff:\t{device}\n", StringComparison.Ordinal)
            )
                return process;
        }

        return null;
    }

    static int? TunOf(int process) =>
        Array.Find(new DirectoryInfo($"/proc/{process}/fd").GetFileSystemInfos(), each =>
            each.LinkTarget == "/dev/net/tun"
        )
            is { } link
            ? int.Parse(link.Name, CultureInfo.InvariantCulture)
            : null;

    static void SetPersistent(int process, bool isPersistent)
    {
        using var handle = Open(process);
        var copy = Syscall(SysPidfdGetfd, handle.DangerousGetHandle(), TunOf(process) ?? -1);
        using SafeFileHandle tun = new(SyscallException.Check(copy, "pidfd_getfd", "wireguard-go"), ownsHandle: true);
        SyscallException.Check(Ioctl(tun, TunSetPersist, isPersistent ? 1 : 0), "TUNSETPERSIST", "wireguard-go");
    }

    static SafeFileHandle Open(int process) =>
        new(SyscallException.Check(Syscall(SysPidfdOpen, process), "pidfd_open", "wireguard-go"), ownsHandle: true);

    // The main thread is a zombie before the last one has closed the device.
    static bool HasExited(int process) =>
        Read(process, "status") is not [_, ..] status
        || (
            status.Contains("State:\tZ", StringComparison.Ordinal)
            && status.Contains("Threads:\t1\n", StringComparison.Ordinal)
        );

    static string Read(int process, string file)
    {
        try
        {
            return File.ReadAllText($"/proc/{process}/{file}");
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return ""; // it has exited, or is hidden
        }
    }

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial int Syscall(long number, long first, long second = 0, long third = 0, long fourth = 0);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Ioctl(SafeFileHandle file, long request, long value);
}
