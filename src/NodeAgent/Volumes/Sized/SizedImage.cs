using System.Globalization;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes.Sized;

/// <summary>
/// A btrfs filesystem in a file, mounted through a loop device. The file is allocated in full, so a node's full disk
/// can't fail the volume's writes.
/// </summary>
sealed class SizedImage(string directory)
{
    /// <summary>Below this, separate block groups for metadata waste too much (mkfs.btrfs(8), --mixed).</summary>
    const long MixedBelowBytes = 1L << 30;

    /// <summary>Databases overwrite in place, and discards would give the file's space back to the node.</summary>
    const string MountOptions = "loop,nodatacow,nodiscard,noatime,nosuid,nodev";

    static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Two pods of one volume, and the usage meter, may want it mounted at the same time.</summary>
    static readonly SemaphoreSlim Mounting = new(1);

    public string MountPoint => Path.Combine(directory, "mnt");

    public string Data => Path.Combine(MountPoint, VolumeDirectories.DataName);

    public long Bytes => new FileInfo(Image).Length;

    string Image => Path.Combine(directory, "image");

    public async Task CreateAsync(long bytes)
    {
        await AllocateAsync(bytes);
        string[] mixed = bytes < MixedBelowBytes ? ["--mixed"] : [];
        await RunAsync(["mkfs.btrfs", "-q", "--nodiscard", "-m", "single", "-d", "single", .. mixed, Image]);
        PrivateDirectory.Make(MountPoint);
        await MountAsync();
    }

    public async Task MountAsync()
    {
        if (MountTable.IsMountPoint(MountPoint))
            return;
        await Mounting.WaitAsync();
        try
        {
            // mount(8) reuses the file's loop device if it has one, and the kernel frees it after the last unmount.
            if (!MountTable.IsMountPoint(MountPoint))
                await RunAsync(["mount", "-t", "btrfs", "-o", MountOptions, Image, MountPoint]);
        }
        finally
        {
            Mounting.Release();
        }
    }

    /// <summary>Grows it while it is in use. Can be repeated after an interruption, and never shrinks.</summary>
    public async Task GrowAsync(long bytes)
    {
        await MountAsync();
        await AllocateAsync(Math.Max(bytes, Bytes));
        var device = await RunAsync(["findmnt", "--noheadings", "--output", "SOURCE", "--mountpoint", MountPoint]);
        await RunAsync(["losetup", "--set-capacity", device]);
        await RunAsync(["btrfs", "filesystem", "resize", "max", MountPoint]);
    }

    public void Unmount() => Mounts.Detach(MountPoint);

    Task<string> AllocateAsync(long bytes) =>
        RunAsync(["fallocate", "--length", bytes.ToString(CultureInfo.InvariantCulture), Image]);

    // Not cancellable: each step is short, and one that is cut off would leave a mount or a loop device unknown.
    static async Task<string> RunAsync(string[] command)
    {
        try
        {
            var result = await ExternalProgram.RunAsync(command, CommandTimeout, CancellationToken.None);
            return result.ExitCode == 0
                ? result.StandardOutput
                : throw new IOException($"{command[0]} failed with exit code {result.ExitCode}: {result.Output}");
        }
        catch (IOException missing) when (missing.InnerException is System.ComponentModel.Win32Exception)
        {
            throw new IOException(
                $"{command[0]} was not found: sized volumes need btrfs-progs and util-linux",
                missing
            );
        }
        catch (TimeoutException late)
        {
            throw new IOException(late.Message, late);
        }
    }
}
