namespace Orchestrator.Store;

/// <summary>
/// How much room the disk of the log has. Writes are refused before it is full, so that deletions and the snapshot that shortens the log still fit.
/// </summary>
sealed class DiskSpace(string directory, string server, long minFreeBytes, TimeProvider clock)
{
    /// <summary>Between two looks at most: others may fill the disk as well.</summary>
    static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(250);

    /// <summary>Between two looks at most this part of what is kept back is written here, however fast the disk is.</summary>
    const int Part = 8;

    readonly Lock _access = new();

    long _looked;
    long _written;
    long _free = long.MaxValue;

    /// <param name="bytes">How much is to be written.</param>
    /// <exception cref="DiskFullException">There is too little room.</exception>
    public void Check(long bytes)
    {
        var free = Free(bytes);
        if (free < minFreeBytes)
            throw new DiskFullException($"The disk of server {server} is full ({directory} has {free >> 20} MiB left, and {minFreeBytes >> 20} are reserved): writes fail until space is freed. Reads still work, and so do deletions and status updates for a while.");
    }

    /// <summary>The log must not run out of room because of a backup.</summary>
    /// <exception cref="DiskFullException">There is too little room.</exception>
    public void CheckBackup(long bytes)
    {
        var free = Free(bytes);
        if (free < minFreeBytes + bytes)
            throw new DiskFullException($"The disk of server {server} has no space for a backup of {bytes >> 20} MiB ({directory} has {free >> 20} MiB free, and {minFreeBytes >> 20} are reserved). Use another server.");
    }

    long Free(long bytes)
    {
        lock (_access)
        {
            _written += bytes;
            if (_looked != 0 && _written < minFreeBytes / Part && clock.GetElapsedTime(_looked) < LookAgain) return _free;
            (_looked, _written) = (clock.GetTimestamp(), 0);
            return _free = Directory.Exists(directory) ? new DriveInfo(directory).AvailableFreeSpace : long.MaxValue;
        }
    }
}
