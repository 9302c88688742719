using Orchestrator.Contracts;

namespace Orchestrator.Store.Raft;

/// <summary>Writes into a file that others may have open, and returns when the disk has it.</summary>
static class DurableFile
{
    /// <exception cref="IOException">The disk does not take it.</exception>
    public static void Write(string path, ReadOnlySpan<byte> bytes, long at)
    {
        using var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.Write(file, bytes, at);
        RandomAccess.FlushToDisk(file);
    }

    /// <summary>Puts a file in the place of any other, whole or not at all.</summary>
    /// <exception cref="IOException">The disk does not take it.</exception>
    public static void Replace(string path, ReadOnlySpan<byte> bytes)
    {
        var fresh = path + ".new";
        File.Delete(fresh);
        Write(fresh, bytes, at: 0);
        File.Move(fresh, path, overwrite: true);
        DirectoryFlush.Flush(Path.GetDirectoryName(path)!); // inside the data directory
    }

    /// <summary>Flushes what was written there before, by whomever.</summary>
    public static void Flush(string path)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.FlushToDisk(file);
    }
}
