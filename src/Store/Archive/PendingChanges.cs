using Orchestrator.Contracts;
using Orchestrator.Model.Meta;

namespace Orchestrator.Store.Archive;

/// <summary>Encoded changes after a revision that are not on disk yet. They pile up only while the disk fails.</summary>
sealed class PendingChanges((long Revision, long Time) start)
{
    public (long Revision, long Time) Start { get; } = start;

    public (long Revision, long Time) End { get; set; } = start;

    public List<ArchivedChange> Rows { get; } = [];

    public long Bytes { get; private set; }

    /// <summary>For each namespace, the last change that <see cref="DropStatus"/> dropped.</summary>
    public Dictionary<string, StreamFloor> Floors { get; } = [];

    /// <summary>Each with the revision of the purge, and that of the version which it keeps.</summary>
    public List<(ResourceKey Secret, long Revision, long? Kept)> Purges { get; } = [];

    public void Add(ArchivedChange row)
    {
        Rows.Add(row);
        Bytes += SizeOf(row);
    }

    public void DropStatus()
    {
        foreach (var row in Rows.Where(IsStatus))
        {
            Bytes -= SizeOf(row);
            Floors[row.Stream.Namespace] = new()
            {
                Stream = row.Stream,
                Revision = row.Revision(),
                UnixMilliseconds = row.UnixMilliseconds,
            };
        }

        Rows.RemoveAll(IsStatus);

        static bool IsStatus(ArchivedChange row) => row.Stream.Tier == HistoryTier.Status;
    }

    static int SizeOf(ArchivedChange row) => 300 + row.Content.Length;
}
