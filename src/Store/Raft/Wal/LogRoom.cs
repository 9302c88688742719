namespace Orchestrator.Store.Raft.Wal;

/// <summary>
/// How much of the disk is set aside ahead of the log. A write that does not fit fails the log, and no look at the free space rules that out: anybody may fill the disk
/// after it. So every member keeps two to three steps ahead, and a leader stops at two: when all disks fill at once, its followers have room for what it still took, and
/// all of them for elections.
/// </summary>
sealed class LogRoom(int segmentBytes)
{
    /// <summary>Only the empty entry with which a leader begins may take these last bytes.</summary>
    const int ForElections = 64 * LogRecord.HeadBytes;

    /// <summary>For entries from this length on, writing their bytes twice costs more than it saves.</summary>
    const int LargeBytes = 16 * 1024;

    readonly int _step = int.Max(segmentBytes / 16, 4096);

    public bool IsUsedUp(Segment segment) => segment.End >= segmentBytes;

    /// <summary>A new segment with room for its first entry, of that length.</summary>
    /// <exception cref="IOException">The disk is full or broken.</exception>
    public Segment Begin(string directory, long first, int length) => Segment.Create(directory, first, Wanted(length), fill: length < LargeBytes);

    /// <returns>Null, or why that entry has no room.</returns>
    /// <exception cref="IOException">The disk is broken.</exception>
    public IOException? Make(Segment segment, int length, bool leading)
    {
        if (segment.HasRoom(Wanted(length) - _step)) return null;
        try
        {
            segment.Reserve(Wanted(length), fill: length < LargeBytes);
            return null;
        }
        catch (IOException full) when (DiskCalls.IsFull(full))
        {
            return (length == 0 || !leading) && segment.HasRoom(LogRecord.HeadBytes + length + (length == 0 ? 0 : ForElections)) ? null : full;
        }
    }

    long Wanted(int length) => LogRecord.HeadBytes + length + (3L * _step);
}
