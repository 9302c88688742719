using System.Buffers.Binary;

namespace Orchestrator.ControlPlane.Store.Raft;

/// <summary>
/// Says, beside the log, up to which entry what is found there is the log's. While entries are written over, it is the last one that stays: the library writes the
/// new ones in place and then where the log ends, and killed in between it would find new entries and then old ones behind them. None of the new ones was
/// acknowledged, and the old ones were never committed. Otherwise everything is: the checkpoint may lag (<see cref="LaggingCheckpoint"/>), and the log goes on behind it.
/// </summary>
/// <remarks>A release that flushed each checkpoint takes the file away when it opens the log. Where there is none the checkpoint is right, and what is behind it is not the log's.</remarks>
sealed class TruncationMark(LogFiles log)
{
    /// <summary>No mark. It is also the sign that vote and checkpoint have their checksums: a release that keeps none writes <see cref="long.MaxValue"/> here when it opens the log.</summary>
    public const long Everything = 0x7A5C_3E96_C3A5_69D2;

    /// <summary>More than any log has, and many bits away from both words for everything.</summary>
    const long MostEntries = 1L << 48;

    bool _set;

    /// <summary>Sets the mark, durably. One that stands and is lower stays.</summary>
    /// <param name="lastIndex">The last entry that stays.</param>
    /// <exception cref="IOException">The disk does not take it: nothing may be written over.</exception>
    public void Set(long lastIndex)
    {
        _set = true; // a write that fails may have reached the disk
        DurableFile.Write(log.Mark, BytesOf(long.Min(lastIndex, Read() ?? lastIndex)), at: 0);
        Failpoints.Reach(Failpoint.TruncationMarked);
    }

    /// <summary>Takes the mark back, durably, and erases what was cut off. What was written over is flushed, and nothing is being appended.</summary>
    /// <param name="lastIndex">Where the log ends now.</param>
    public void Clear(long lastIndex)
    {
        if (!_set) return;
        log.Forget(lastIndex);
        DurableFile.Flush(log.Checkpoint); // the one on disk may be of before, when the log was longer
        Failpoints.Reach(Failpoint.TruncationClearing);
        DurableFile.Write(log.Mark, BytesOf(Everything), at: 0);
        _set = false;
    }

    /// <summary>Says that all that is there now is the log's, and has its checksum.</summary>
    public void Begin()
    {
        DirectoryFlush.Flush(log.Directory); // the files that it speaks of may be new
        DurableFile.Replace(log.Mark, BytesOf(Everything));
    }

    /// <summary>Null when there is none.</summary>
    /// <exception cref="CorruptLogException">It is nothing that was ever written there.</exception>
    public long? Read()
    {
        if (!File.Exists(log.Mark)) return null;
        return BinaryPrimitives.TryReadInt64LittleEndian(File.ReadAllBytes(log.Mark), out var mark) && mark is Everything or long.MaxValue or (>= 0 and < MostEntries)
            ? mark
            : throw Damaged();
    }

    public CorruptLogException Damaged() => new(log.Mark, $"where it ends, in {log.Mark} at offset 0, is not what was written");

    static byte[] BytesOf(long lastIndex)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, lastIndex);
        return bytes;
    }
}
