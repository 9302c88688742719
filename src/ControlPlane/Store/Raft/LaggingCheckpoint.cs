using System.Buffers.Binary;
using System.Reflection;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Microsoft.Win32.SafeHandles;

namespace Orchestrator.ControlPlane.Store.Raft;

/// <summary>
/// Has the library note where its log ends without waiting for the disk. It does so after each flush, which waits for the disk twice then, and after each commit,
/// which keeps the next flush waiting. The kernel writes the note in its own time; until then the entries themselves say how far the log goes (<see cref="LogRecovery"/>).
/// </summary>
sealed class LaggingCheckpoint
{
    const BindingFlags Private = BindingFlags.NonPublic | BindingFlags.Instance;

    // A version, the last committed index and the last index; behind those of the library the committed one again, with a checksum.
    const int Version = 1, CommittedAt = 4, LastAt = 12, CheckedAt = 20, FileBytes = CheckedAt + sizeof(long) + Checksum.Bytes;

    readonly SafeFileHandle _file;

    /// <summary>Before anything is appended. The library offers no such choice, so its handle is exchanged for one that does not write through, and that it closes.</summary>
    public LaggingCheckpoint(WriteAheadLog log, string path)
    {
        var field = typeof(WriteAheadLog).GetField("checkpoint", Private)!; // of 6.12.0, which is pinned, as are those below
        var checkpoint = field.GetValue(log)!;
        var handle = checkpoint.GetType().GetField("handle", Private)!;
        using var writesThrough = (SafeFileHandle)handle.GetValue(checkpoint)!;
        _file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        handle.SetValue(checkpoint, _file);
        field.SetValue(log, checkpoint);
    }

    /// <summary>
    /// What a checkpoint says; zeros without one. A committed index that is too high would have entries applied that no majority has, while one that is too low is
    /// put right by the next leader: so a damaged one counts as zero.
    /// </summary>
    /// <param name="hasChecksum">False when an older release may have written it.</param>
    public static (long Committed, long Last) Read(string path, bool hasChecksum)
    {
        var bytes = File.Exists(path) ? File.ReadAllBytes(path) : [];
        Array.Resize(ref bytes, FileBytes);
        return (!hasChecksum ? At(CommittedAt) : Checksum.Ends(bytes.AsSpan(CheckedAt)) ? long.Min(At(CommittedAt), At(CheckedAt)) : 0, At(LastAt));

        long At(int offset) => long.Max(0, BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(offset)));
    }

    /// <summary>Writes one, durably. Before the log is opened.</summary>
    public static void Write(string path, long committed, long last)
    {
        byte[] bytes = [.. new byte[CheckedAt], .. Checked(committed)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, Version);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(CommittedAt), committed);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(LastAt), last);
        DurableFile.Write(path, bytes, at: 0);
    }

    /// <summary>Before the library is told of it.</summary>
    public void Commit(long index)
    {
        try
        {
            RandomAccess.Write(_file, Checked(index), CheckedAt);
        }
        catch (IOException)
        {
            // The older one stays, which is safe. The library writes to this file next, and fails the log when it can't.
        }
    }

    static byte[] Checked(long index)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, index);
        return Checksum.Behind(bytes);
    }
}
