using System.Buffers.Binary;
using Microsoft.Win32.SafeHandles;

namespace Orchestrator.Store.Raft.Wal;

/// <summary>
/// Notes beside the segments how far the log is flushed, which tells damage from a write that was cut off, and how far it is committed, which is replayed at the start.
/// Either may say too little, so the kernel writes it in its own time; one that is damaged says zero.
/// </summary>
sealed class Checkpoint : IDisposable
{
    const int NumbersBytes = 2 * sizeof(long);

    readonly string _path;
    readonly SafeFileHandle _file;
    readonly Lock _writing = new();

    public Checkpoint(string directory)
    {
        _path = Path.Combine(directory, "checkpoint");
        _file = File.OpenHandle(_path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
        var bytes = new byte[NumbersBytes + Checksum.Bytes];
        RandomAccess.Read(_file, bytes, 0);
        if (Checksum.Ends(bytes)) (Flushed, Committed) = (BinaryPrimitives.ReadInt64LittleEndian(bytes), BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(sizeof(long))));
    }

    public long Flushed { get; private set; }

    public long Committed { get; private set; }

    /// <summary>Nothing counts as committed here that is not flushed.</summary>
    public void Note(long? flushed = null, long? committed = null)
    {
        Span<byte> numbers = stackalloc byte[NumbersBytes];
        lock (_writing)
        {
            Flushed = flushed ?? Flushed;
            Committed = long.Min(committed ?? Committed, Flushed);
            BinaryPrimitives.WriteInt64LittleEndian(numbers, Flushed);
            BinaryPrimitives.WriteInt64LittleEndian(numbers[sizeof(long)..], Committed);
            RandomAccess.Write(_file, Checksum.Behind(numbers), 0);
        }
    }

    public void Flush() => DiskCalls.FlushData(_file, _path);

    public void Dispose() => _file.Dispose();
}
