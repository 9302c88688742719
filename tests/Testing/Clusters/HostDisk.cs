using System.Runtime.InteropServices;

namespace Orchestrator.Testing.Clusters;

/// <summary>
/// A host's data directory on its own ext4, which can lose every write that was not flushed. That includes the writes
/// to filesystem images on it, whichever of the two page caches held them.
/// </summary>
sealed partial class HostDisk(string path)
{
    // EXT4_IOC_SHUTDOWN and EXT4_GOING_FLAGS_NOLOGFLUSH: neither data nor the journal is written any more.
    const nuint ShutdownRequest = 0x8004587D;
    const uint WithoutFlush = 2;

    const int CloseOnExec = 0x80000;

    string Image => $"{path}.ext4";

    public async Task CreateAsync(int mebibytes)
    {
        await Shell.RunAsync("mkfs.ext4", "-q", "-m", "0", "-E", "lazy_journal_init", Image, $"{mebibytes}M");
        await MountAsync();
        await VerifyLossAsync();
        Directory.Delete($"{path}/lost+found");
        await Shell.RunAsync("chmod", "700", path);
    }

    /// <summary>From now on, nothing reaches the disk.</summary>
    public void Shutdown()
    {
        using var root = Open(path, CloseOnExec);
        if (root.IsInvalid || Ioctl(root, ShutdownRequest, WithoutFlush) != 0)
            throw new IOException($"shutdown of {path}: errno {Marshal.GetLastPInvokeError()}");
    }

    /// <summary>Drops all mounts and caches after a shutdown, and replays the journal. No process may use the disk.</summary>
    public async Task RemountAsync()
    {
        var device = (await LoopDevicesAsync()).Single();
        await DetachAsync(path);
        var binds = await Shell.TryAsync("findmnt", "--list", "--noheadings", "--output=TARGET", "--source", device);
        foreach (var bind in binds.Lines)
            await DetachAsync(bind);
        await Eventually.HoldsAsync(async () => (await LoopDevicesAsync()).Count == 0, $"{device} to be released");
        await MountAsync();
    }

    /// <summary>Proves that a shutdown loses unflushed writes. It retries, because any process's sync(2) saves them.</summary>
    async Task VerifyLossAsync()
    {
        var canary = $"{path}/unflushed";
        for (var attempt = 0; attempt < 5; attempt++)
        {
            File.WriteAllText(canary, "lost");
            Shutdown();
            await RemountAsync();
            var isKept = File.Exists(canary) && File.ReadAllText(canary) == "lost";
            File.Delete(canary);
            if (!isKept)
                return;
        }

        throw new InvalidOperationException($"{path} keeps writes that were not flushed");
    }

    /// <summary>Removing the mount point also detaches its copies in other mount namespaces (mount_namespaces(7)).</summary>
    public static async Task DetachAsync(string mountPoint)
    {
        await Shell.RunAsync("umount", "--lazy", mountPoint);
        Directory.Delete(mountPoint);
    }

    async Task MountAsync() =>
        await Shell.RunAsync("mount", "-o", "loop,noinit_itable", Image, Directory.CreateDirectory(path).FullName);

    async Task<IReadOnlyList<string>> LoopDevicesAsync() =>
        (await Shell.RunAsync("losetup", "--noheadings", "--output=NAME", "--associated", Image)).Lines;

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial Microsoft.Win32.SafeHandles.SafeFileHandle Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Ioctl(SafeHandle file, nuint request, in uint argument);
}
