using Orchestrator.Model.History;
using Orchestrator.Model.State;
using Orchestrator.Store.Archive;

namespace Orchestrator.Store;

/// <summary>The history: recent revisions from memory, and older ones from the archive.</summary>
public sealed partial class ClusterStore
{
    /// <summary>The oldest revision whose state is in memory.</summary>
    public long OldestRevision => _cluster.History.Oldest - 1;

    /// <summary>Null if the history is only in memory.</summary>
    public HistoryArchive? Archive => _archive;

    /// <summary>How far back people's changes in a namespace, or in all, can be undone.</summary>
    public HistoryStart HistoryStart(string? @namespace = null)
    {
        var (recent, revisions) = _cluster.History.Since(0);
        if (_archive?.StartOf(@namespace) is { } archived && archived.Revision < recent.Revision)
            return archived;
        return recent.Time > DateTimeOffset.UnixEpoch ? recent : recent with { Time = revisions.FirstOrDefault()?.Time };
    }

    /// <inheritdoc cref="PastAt"/>
    public ClusterState StateAt(PointInTime moment) => PastAt(moment, new()).State;

    /// <summary>The state at a moment of the past, as far as this server knows: read it after <see cref="ReadAsync"/> to be sure of the present.</summary>
    /// <remarks>At a time, and at a revision before the watch buffer, it has no Leases and Events.</remarks>
    /// <exception cref="CompactedException">It is no longer kept.</exception>
    /// <exception cref="FutureRevisionException">There is no such revision yet.</exception>
    public PastState PastAt(PointInTime moment, HistoryFilter filter)
    {
        var revision = RevisionAt(moment, filter.Namespace);
        var state = _cluster.History.StateAtOrOldest(revision);
        if (state.Revision == revision)
            return new(moment.Revision is null ? state.WithoutTransient() : state);
        return _archive?.StateAt(revision, state, filter) ?? throw CompactedException.Read(revision, state.Revision);
    }

    /// <exception cref="CompactedException">It is no longer kept.</exception>
    /// <exception cref="FutureRevisionException">There is no such revision yet.</exception>
    public long RevisionAt(PointInTime moment, string? @namespace)
    {
        var revision = moment switch
        {
            { Revision: { } number } => number,
            { Time: { } at } => _cluster.History.RevisionAt(at, time => _archive?.RevisionsNear(time) ?? []) ?? -1,
            _ => throw new ArgumentException("The moment is neither a revision nor a time."),
        };
        if (moment.Revision > Current.Revision)
            throw new FutureRevisionException(revision, Current.Revision);
        if (revision >= OldestRevision || (HistoryStart(@namespace) is var start && revision >= start.Revision))
            return revision;
        throw moment.Time is { } asked
            ? CompactedException.Read(asked, start.Revision, start.Time)
            : CompactedException.Read(revision, start.Revision);
    }

    /// <summary>The kept changes after one revision up to another, newest first, without those of Leases and Events.</summary>
    public IEnumerable<PastChange> Changes(HistoryFilter filter, long after, long last)
    {
        var (start, revisions) = _cluster.History.Since(after);
        var recent =
            from revision in Enumerable.Reverse(revisions)
            where revision.Revision <= last
            from change in revision.Changes.Reverse()
            where filter.Matches(change.Key)
            select new PastChange(revision.Revision, revision.Time, revision.Author, change.Key, () => change);
        return _archive is null || after >= start.Revision
            ? recent
            : recent.Concat(_archive.Changes(filter, after, long.Min(last, start.Revision)));
    }

    /// <inheritdoc cref="History.ExactStateAt"/>
    public ClusterState ExactStateAt(long revision) => _cluster.History.ExactStateAt(revision);

    /// <summary>The revisions in memory after one up to another, oldest first. Changes of Leases and Events are left out, and so are revisions that have no others.</summary>
    public IReadOnlyList<RevisionChanges> RevisionsBetween(long after, long last) => _cluster.History.Between(after + 1, last);
}
