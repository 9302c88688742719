namespace Orchestrator.NodeAgent.Logs;

/// <summary>Reads the end of a log that nobody writes any more.</summary>
static class LogTail
{
    /// <summary>Its last whole records, as they are stored, of at most so many bytes. Null if there is no such log.</summary>
    public static byte[]? Read(string path, int maxBytes)
    {
        if (!File.Exists(path))
            return null;
        // One byte more, to see whether the first record is whole. The log may just have been rotated.
        var newest = EndOf(path, maxBytes + 1);
        byte[] tail = [.. EndOf(path + ".1", maxBytes + 1 - newest.Length), .. newest];
        return tail.Length <= maxBytes ? tail : tail[(Array.IndexOf(tail, (byte)'\n') + 1)..];
    }

    static byte[] EndOf(string path, int maxBytes)
    {
        if (maxBytes == 0 || !File.Exists(path))
            return [];
        using var file = File.OpenRead(path);
        var end = new byte[Math.Min(file.Length, maxBytes)];
        file.Seek(-end.Length, SeekOrigin.End);
        file.ReadExactly(end);
        return end;
    }
}
