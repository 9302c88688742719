using System.Globalization;

namespace Orchestrator.Contracts;

/// <summary>
/// Disk space that the store's log and the agent's journal set aside as files, for the time when something else has
/// filled the disk. It is given up one slice at a time, so that a writer that keeps filling the disk gets little of it.
/// </summary>
/// <param name="bytes">The whole reserve; 0 for none.</param>
/// <param name="keepFreeBytes">The reserve is refilled only while the disk has this much left beside it.</param>
public sealed class DiskReserve(string directory, long bytes, long keepFreeBytes)
{
    const int Slices = 16;

    // ENOSPC and EDQUOT, which .NET passes on as the HResult.
    const int NoSpace = 28;
    const int OverQuota = 122;

    readonly Lock _lock = new();
    volatile bool _isWhole = bytes == 0;

    public static bool IsDiskFull(IOException error) => error.HResult is NoSpace or OverQuota;

    /// <summary>Runs a write that may be repeated, and frees slices for as long as it fails for lack of space.</summary>
    /// <exception cref="IOException">It failed for another reason, or the reserve is used up.</exception>
    public void Write(Action write)
    {
        while (true)
        {
            try
            {
                write();
                return;
            }
            catch (IOException error) when (IsDiskFull(error))
            {
                if (!Release())
                    throw;
            }
        }
    }

    /// <summary>Frees one slice. False if none is left.</summary>
    public bool Release()
    {
        lock (_lock)
        {
            if (bytes == 0 || Paths().FirstOrDefault(File.Exists) is not { } slice)
                return false;
            _isWhole = false;
            File.Delete(slice);
            return true;
        }
    }

    /// <summary>Creates the missing slices if the disk has room for them. Costs nothing while none is missing.</summary>
    /// <exception cref="IOException">The disk is broken.</exception>
    public void Refill()
    {
        if (_isWhole)
            return;
        lock (_lock)
        {
            try
            {
                Directory.CreateDirectory(directory);
                if (new DriveInfo(directory).AvailableFreeSpace < keepFreeBytes + bytes)
                    return;
                foreach (var path in Paths().Where(path => new FileInfo(path) is not { Exists: true, Length: > 0 }))
                {
                    using var slice = File.OpenHandle(
                        path,
                        FileMode.Create,
                        FileAccess.Write,
                        preallocationSize: bytes / Slices
                    );
                    RandomAccess.SetLength(slice, bytes / Slices);
                }

                _isWhole = true;
            }
            catch (IOException error) when (IsDiskFull(error))
            {
                // The disk filled up meanwhile; the next call tries again.
            }
        }
    }

    IEnumerable<string> Paths() =>
        Enumerable
            .Range(0, Slices)
            .Select(slice => Path.Combine(directory, slice.ToString(CultureInfo.InvariantCulture)));
}
