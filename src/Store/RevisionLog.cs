using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Store;

/// <summary>
/// A base state and the revisions after it, bounded by count, age and bytes. Revision numbers rise and may have gaps.
/// Not thread-safe.
/// </summary>
/// <param name="maxBytes">For all kept revisions together; the newest is kept whatever its size.</param>
sealed class RevisionLog(int capacity, TimeSpan maxAge, long maxBytes)
{
    /// <summary>
    /// Revisions from one milestone, whose state is kept, to the next; a state in between is rebuilt. Keeping every
    /// state would keep its tree nodes alive just long enough to become the most expensive garbage.
    /// </summary>
    const int LongestStep = 64;

    /// <summary>The fraction of maxBytes between two milestones: memory is released one milestone at a time.</summary>
    const int Part = 16;

    readonly int _step = int.Clamp(capacity / 16, 1, LongestStep);
    readonly RevisionChanges?[] _slots = new RevisionChanges?[capacity + LongestStep];
    readonly Queue<ClusterState> _milestones = []; // after the base, oldest first

    // Positions count the revisions added. Those from _first to _kept are compacted, and wait for the base to follow.
    long _first;
    long _kept;
    long _end;
    long _bytes; // from _kept on
    int _sinceMilestone;
    long _bytesSinceMilestone;

    public ClusterState Base { get; private set; } = ClusterState.Empty;

    /// <summary>When the base was made; null if that is not known.</summary>
    public DateTimeOffset? BaseTime { get; private set; } = DateTimeOffset.MinValue;

    /// <summary>The oldest revision whose state can be read. Its own changes are no longer kept.</summary>
    public long Compacted => _kept == _first ? Base.Revision : Slot(_kept - 1).Revision;

    /// <param name="state">The state at this revision.</param>
    public void Add(RevisionChanges changes, ClusterState state)
    {
        _slots[_end++ % _slots.Length] = changes;
        _bytes += changes.Bytes;

        // By what is in the log and not by this server's clock or memory, so that all members keep the same.
        while (
            _kept < _end - 1
            && (_end - _kept > capacity || _bytes > maxBytes || changes.Time - Slot(_kept).Time > maxAge)
        )
            _bytes -= Slot(_kept++).Bytes;
        while (_milestones.TryPeek(out var next) && next.Revision <= Compacted)
            MoveBase(_milestones.Dequeue());

        _bytesSinceMilestone += changes.Bytes;
        if (++_sinceMilestone < _step && _bytesSinceMilestone <= maxBytes / Part)
            return;
        _milestones.Enqueue(state);
        (_sinceMilestone, _bytesSinceMilestone) = (0, 0);
    }

    public void Reset(ClusterState state, DateTimeOffset? time)
    {
        Array.Clear(_slots);
        _milestones.Clear();
        (Base, BaseTime) = (state, time);
        (_first, _kept, _end, _bytes, _sinceMilestone, _bytesSinceMilestone) = (0, 0, 0, 0, 0, 0);
    }

    /// <summary>Drops the revisions up to this one.</summary>
    public void CompactTo(long revision)
    {
        while (_kept < _end && Slot(_kept).Revision <= revision)
            _bytes -= Slot(_kept++).Bytes;
    }

    /// <summary>Replaces every version of an object, in states and changes.</summary>
    public void Rewrite(ResourceKey key, Func<Resource, Resource> replace)
    {
        Base = InState(Base);
        for (var left = _milestones.Count; left > 0; left--)
            _milestones.Enqueue(InState(_milestones.Dequeue()));
        for (var position = _first; position < _end; position++)
        {
            var revision = Slot(position);
            if (revision.Changes.Any(change => change.Key == key))
                _slots[position % _slots.Length] = revision with { Changes = [.. revision.Changes.Select(InChange)] };
        }

        ClusterState InState(ClusterState state) =>
            state.Find(key) is { } version ? state.With(replace(version)) : state;

        Change InChange(Change change) =>
            change.Key == key
                ? change with
                {
                    Before = Replaced(change.Before),
                    After = Replaced(change.After),
                }
                : change;

        Resource? Replaced(Resource? version) => version is null ? null : replace(version);
    }

    /// <summary>A kept revision of a log without gaps.</summary>
    public RevisionChanges At(long revision) => Slot(_first + (revision - Base.Revision - 1));

    /// <summary>The kept revisions from one to another, both included.</summary>
    public RevisionChanges[] Between(long first, long last) =>
        Slice(long.Max(_kept, PositionAfter(first - 1)), PositionAfter(last));

    /// <summary>All revisions after the base, including the compacted ones that it has not yet passed.</summary>
    public RevisionChanges[] SinceBase() => Slice(_first, _end);

    /// <param name="revision"><see cref="Compacted"/> or later; it may lie in a gap.</param>
    public ClusterState StateAt(long revision)
    {
        var state = _milestones.LastOrDefault(each => each.Revision <= revision) ?? Base;
        foreach (var next in Slice(PositionAfter(state.Revision), PositionAfter(revision)))
            state = next.AppliedTo(state);
        return state.Revision == revision ? state : state with { Revision = revision };
    }

    /// <summary>The state at the last revision made until a time.</summary>
    /// <exception cref="CompactedException">It is no longer kept.</exception>
    public ClusterState StateAt(DateTimeOffset time)
    {
        // Clocks of servers differ a little, so times need not rise with revisions: no binary search.
        for (var position = _end - 1; position >= _kept; position--)
        {
            if (Slot(position).Time <= time)
                return StateAt(Slot(position).Revision);
        }

        var compactedTime = _kept == _first ? BaseTime : Slot(_kept - 1).Time;
        return compactedTime <= time
            ? StateAt(Compacted)
            : throw CompactedException.Read(time, Compacted, _end > _kept ? Slot(_kept).Time : compactedTime);
    }

    RevisionChanges Slot(long position) => _slots[position % _slots.Length]!; // callers stay from _first to _end

    long PositionAfter(long revision)
    {
        var (low, high) = (_first, _end);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = Slot(middle).Revision <= revision ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    RevisionChanges[] Slice(long start, long end)
    {
        var slice = new RevisionChanges[long.Max(0, end - start)];
        for (var i = 0; i < slice.Length; i++)
            slice[i] = Slot(start + i);
        return slice;
    }

    void MoveBase(ClusterState milestone)
    {
        for (var end = PositionAfter(milestone.Revision); _first < end; _first++)
        {
            BaseTime = Slot(_first).Time;
            _slots[_first % _slots.Length] = null;
        }

        Base = milestone;
    }
}
