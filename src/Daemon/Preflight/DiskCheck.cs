using System.Diagnostics;
using Orchestrator.Daemon.Server;

namespace Orchestrator.Daemon.Preflight;

/// <summary>Tests the filesystem of the data directory, without creating that.</summary>
static class DiskCheck
{
    const string Area = "disk";
    const string Remedy = "put --data-dir on";
    const int Writes = 100;
    const long MinFreeGiB = 2;

    /// <summary>Every write to the cluster waits for a flush on a quorum of servers.</summary>
    static readonly TimeSpan SlowFlush = TimeSpan.FromMilliseconds(25);

    static readonly TimeSpan MaxDuration = TimeSpan.FromSeconds(3);

    public static IReadOnlyList<CheckResult> Run(ServerSettings settings)
    {
        var directory = new DirectoryInfo(settings.DataDirectory);
        while (directory is { Exists: false, Parent: { } parent })
            directory = parent;
        try
        {
            return [.. Measure(directory.FullName, settings)];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return [CheckResult.Fail(Area, $"can't write to {directory}: {failure.Message}; {Remedy} a writable disk")];
        }
    }

    static IEnumerable<CheckResult> Measure(string directory, ServerSettings settings)
    {
        var drive = new DriveInfo(directory);
        var (format, free) = (drive.DriveFormat, drive.AvailableFreeSpace >> 30);
        if (settings.Agent && format is "overlay" or "overlayfs" or "nfs" or "nfs4")
            yield return CheckResult.Fail(Area, $"{format} can't hold containers' layers; {Remedy} ext4, XFS or btrfs");
        if (drive.DriveType == DriveType.Ram && format is "tmpfs" or "ramfs")
            yield return CheckResult.Warn(Area, $"{directory} is in memory and lost at a reboot; {Remedy} a disk");
        yield return free < MinFreeGiB
            ? CheckResult.Warn(
                Area,
                $"{directory} has less than {MinFreeGiB} GiB free; free some, or {Remedy} a larger disk"
            )
            : CheckResult.Ok(Area, $"{directory} has {free} GiB free");

        var slowest = FlushLatency(directory);
        var measured = $"99 % of flushes took at most {slowest.TotalMilliseconds:0.0} ms";
        yield return settings.Server && slowest > SlowFlush
            ? CheckResult.Warn(Area, $"{measured}, which slows every write to the cluster; {Remedy} a local SSD")
            : CheckResult.Ok(Area, measured);
    }

    static TimeSpan FlushLatency(string directory)
    {
        var path = Path.Combine(directory, $".orchd-check-{Guid.NewGuid():N}");
        using var file = File.OpenHandle(
            path,
            FileMode.CreateNew,
            FileAccess.Write,
            options: FileOptions.DeleteOnClose
        );
        var (block, total) = (new byte[4096], Stopwatch.StartNew());
        List<TimeSpan> latencies = [];
        do
        {
            var start = Stopwatch.GetTimestamp();
            RandomAccess.Write(file, block, (long)latencies.Count * block.Length);
            RandomAccess.FlushToDisk(file);
            latencies.Add(Stopwatch.GetElapsedTime(start));
        } while (latencies.Count < Writes && total.Elapsed < MaxDuration);
        return latencies.Order().ElementAt((int)Math.Ceiling(latencies.Count * 0.99) - 1);
    }
}
