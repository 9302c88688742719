using System.IO.Enumeration;
using Google.Protobuf;
using Orchestrator.Contracts;

namespace Orchestrator.NodeAgent.Logs.History;

/// <summary>The directory with one namespace's segments and gaps. <see cref="LogStore"/> locks it.</summary>
sealed class NamespaceLogs(string directory)
{
    const int ChecksumBytes = 4;

    readonly List<Segment> _segments = [];

    /// <summary>By the time of their last record.</summary>
    public IReadOnlyList<Segment> Segments => _segments;

    public long Bytes { get; private set; }

    public StoredGaps Gaps { get; private set; } = new();

    /// <summary>The file lacks some of <see cref="Gaps"/>.</summary>
    public bool IsUnsaved { get; set; }

    string GapsPath => Path.Combine(directory, "gaps");

    public static NamespaceLogs Load(string directory, DateTimeOffset now)
    {
        NamespaceLogs logs = new(directory);
        FileSystemEnumerable<Segment?> files = new(directory, static (ref entry) =>
            entry.IsDirectory ? null : Segment.Parse(entry.FileName, entry.Length)
        );
        logs._segments.AddRange(files.OfType<Segment>());
        logs._segments.Sort((a, b) => a.Last.CompareTo(b.Last));
        logs.Bytes = logs._segments.Sum(each => each.Bytes);
        if (File.Exists(logs.GapsPath))
            logs.ReadGaps(now);
        return logs;
    }

    public string PathOf(Segment segment) => Path.Combine(directory, segment.FileName);

    public void Add(Segment segment)
    {
        _segments.Insert(_segments.FindLastIndex(each => each.Last <= segment.Last) + 1, segment);
        Bytes += segment.Bytes;
    }

    public void Delete(Segment segment)
    {
        File.Delete(PathOf(segment));
        if (_segments.Remove(segment))
            Bytes -= segment.Bytes;
    }

    public void AddGap(uint workload, LogGap gap)
    {
        Gaps.Add(workload, gap);
        IsUnsaved = true;
    }

    public void SaveGaps()
    {
        if (!IsUnsaved)
            return;
        var content = Gaps.ToByteArray();
        DurableFile.CreatePrivateDirectory(directory);
        DurableFile.Replace(GapsPath, [.. content, .. System.IO.Hashing.XxHash32.Hash(content)]);
        IsUnsaved = false;
    }

    void ReadGaps(DateTimeOffset now)
    {
        var file = File.ReadAllBytes(GapsPath).AsSpan();
        if (file.Length >= ChecksumBytes && file.EndsWith(System.IO.Hashing.XxHash32.Hash(file[..^ChecksumBytes])))
            Gaps = StoredGaps.Parser.ParseFrom(file[..^ChecksumBytes]);
        else
            AddGap(
                0,
                new()
                {
                    Reason = LogGap.Types.Reason.Damaged,
                    ToMilliseconds = now.ToUnixTimeMilliseconds(),
                    Detail = "only the record of earlier gaps was lost",
                }
            );
    }
}
