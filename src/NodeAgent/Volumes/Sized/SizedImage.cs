using System.Globalization;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes.Sized;

/// <summary>
/// A btrfs or XFS filesystem in a file, mounted through a loop device. The file is allocated in full, so a node's full disk
/// can't fail the volume's writes.
/// </summary>
sealed class SizedImage(string directory)
{
    /// <summary>Below this, separate block groups for metadata waste too much (mkfs.btrfs(8), --mixed).</summary>
    const long MixedBelowBytes = 1L << 30;

    /// <summary>Databases overwrite in place, and discards would give the file's space back to the node.</summary>
    const string MountOptions = "loop,nodatacow,nodiscard,noatime,nosuid,nodev";

    /// <summary>A copy of the image has the same UUID.</summary>
    const string XfsMountOptions = "loop,nouuid,nodiscard,noatime,nosuid,nodev";

    /// <summary>mkfs.xfs(8) rejects less.</summary>
    const long MinXfsBytes = 300L << 20;

    static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Two pods of one volume, and the usage meter, may want it mounted at the same time.</summary>
    static readonly SemaphoreSlim Mounting = new(1);

    public string MountPoint => Path.Combine(directory, "mnt");

    public string Data => Path.Combine(MountPoint, VolumeDirectories.DataName);

    public long Bytes => new FileInfo(Image).Length;

    string Image => Path.Combine(directory, "image");

    /// <summary>With XFS only on a node without btrfs-progs, such as RHEL.</summary>
    public Task CreateAsync(long bytes) =>
        CreateAsync(bytes, asXfs: !IsInstalled("mkfs.btrfs") && IsInstalled("mkfs.xfs"));

    internal async Task CreateAsync(long bytes, bool asXfs)
    {
        if (asXfs && bytes < MinXfsBytes)
            throw new IOException("this node has no btrfs-progs, and XFS needs 300Mi; raise the claim's request");
        await AllocateAsync(bytes);
        string[] mixed = bytes < MixedBelowBytes ? ["--mixed"] : [];
        await RunAsync(
            asXfs
                ? ["mkfs.xfs", "-q", "-K", Image]
                : ["mkfs.btrfs", "-q", "--nodiscard", "-m", "single", "-d", "single", .. mixed, Image]
        );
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
                await RunAsync(
                    IsXfs()
                        ? ["mount", "-t", "xfs", "-o", XfsMountOptions, Image, MountPoint]
                        : ["mount", "-t", "btrfs", "-o", MountOptions, Image, MountPoint]
                );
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
        await RunAsync(IsXfs() ? ["xfs_growfs", MountPoint] : ["btrfs", "filesystem", "resize", "max", MountPoint]);
    }

    public void Unmount() => Mounts.Detach(MountPoint);

    bool IsXfs()
    {
        using var file = File.OpenHandle(Image, share: FileShare.ReadWrite);
        Span<byte> magic = stackalloc byte[4];
        return RandomAccess.Read(file, magic, 0) == magic.Length && magic.SequenceEqual("XFSB"u8);
    }

    static bool IsInstalled(string program) =>
        $"{Environment.GetEnvironmentVariable("PATH")}"
            .Split(':')
            .Any(each => File.Exists(Path.Combine(each, program)));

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
                $"{command[0]} was not found: sized volumes need util-linux, and btrfs-progs or xfsprogs",
                missing
            );
        }
        catch (TimeoutException late)
        {
            throw new IOException(late.Message, late);
        }
    }
}
