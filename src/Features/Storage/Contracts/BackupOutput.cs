using System.Globalization;
using System.Text.Json.Nodes;

namespace Orchestrator.Contracts.Backups;

/// <summary>Reads the output of <c>restic backup</c>, as JSON or as text.</summary>
sealed class BackupOutput(long totalBytes)
{
    /// <summary>From restic, before it exits with 3.</summary>
    const string Incomplete = "Warning: at least one source file could not be read";

    bool _hasVanishedFiles,
        _hasOtherErrors;

    public bool IsIncomplete { get; private set; }

    public string? SnapshotId { get; private set; }

    public long BytesDone { get; private set; }

    /// <summary>Whether the snapshot lacks only files that were deleted while restic ran. Only text output tells.</summary>
    public bool LacksOnlyDeletedFiles => IsIncomplete && _hasVanishedFiles && !_hasOtherErrors;

    public void Read(string line)
    {
        if (line.StartsWith('{') && JsonNode.Parse(line) is { } message)
        {
            SnapshotId ??= (string?)message["snapshot_id"];
            BytesDone = (long?)message["bytes_done"] ?? BytesDone;
        }
    }

    // File names are printed too, so the id counts only on the last line.
    public void ReadText(string line)
    {
        var words = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (words is [])
            return;
        SnapshotId = words is ["snapshot", { Length: ResticRepository.ShortIdLength } id, "saved"] ? id : null;
        if (
            words is [['[', ..], [.. var number, '%'], ..]
            && double.TryParse(number, CultureInfo.InvariantCulture, out var percent)
        )
            BytesDone = (long)(totalBytes * Math.Clamp(percent / 100, 0, 1));
    }

    public void ReadError(string line)
    {
        IsIncomplete |= line == Incomplete;
        if (!line.StartsWith("error: ", StringComparison.Ordinal))
            return;
        var hasVanished = line.EndsWith(": no such file or directory", StringComparison.Ordinal);
        _hasVanishedFiles |= hasVanished;
        _hasOtherErrors |= !hasVanished;
    }
}
