namespace Orchestrator.Store.Archive;

/// <summary>Finds the revision of a time, although times need not rise with revisions.</summary>
static class RevisionTimes
{
    /// <summary>Between servers. A revision that is further behind an earlier one was written under a wrong clock.</summary>
    public const long SkewMilliseconds = 60_000;

    /// <summary>The last revision made until a time; null if all are later.</summary>
    public static long? At(IEnumerable<(long Revision, long Time)> revisions, long time)
    {
        var until = revisions.Where(each => each.Time <= time).ToList();
        var latest = until.Max(each => (long?)each.Time);
        return until.Where(each => each.Time >= latest - SkewMilliseconds).Max(each => (long?)each.Revision);
    }
}
