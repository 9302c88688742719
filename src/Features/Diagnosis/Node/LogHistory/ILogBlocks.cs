namespace Orchestrator.NodeAgent.Logs.History;

/// <summary>Whole records of one log file, at most <see cref="MaxBytes"/> of them. Times are in Unix nanoseconds.</summary>
/// <param name="HasParts">Some line may be split over several records.</param>
readonly record struct LogBlock(long First, long Last, bool HasParts)
{
    /// <summary>A search holds the matches of one block for each container.</summary>
    public const int MaxBytes = 64 << 10;

    /// <summary>Parses every record. Null if there is none.</summary>
    public static LogBlock? Of(ReadOnlySpan<byte> records, CriParser parser)
    {
        var (first, last, hasParts) = (long.MaxValue, -1L, false);
        foreach (var line in records.Split((byte)'\n'))
        {
            if (parser.TryParse(records[line], out var record))
                (first, last, hasParts) = (
                    long.Min(first, record.Nanoseconds),
                    long.Max(last, record.Nanoseconds),
                    hasParts || !record.EndsLine
                );
        }

        return last < 0 ? null : new(first, last, hasParts);
    }
}

/// <summary>A live log file or an archived segment, read block by block.</summary>
interface ILogBlocks : IDisposable
{
    /// <summary>Moves to the next block. Null at the end.</summary>
    /// <exception cref="InvalidDataException">The rest of the file can't be read.</exception>
    LogBlock? Next(BlockBuffers buffers);

    /// <summary>The records of that block. They are valid until the buffers are used again.</summary>
    /// <exception cref="InvalidDataException">This block is damaged.</exception>
    ReadOnlySpan<byte> Read(BlockBuffers buffers);
}
