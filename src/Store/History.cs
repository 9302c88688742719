using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Store.Memory;

namespace Orchestrator.Store;

/// <summary>One revision: what it changed (nothing, when it changed no object), who made it and when.</summary>
/// <param name="Time">The clock of the server that proposed it, in UTC.</param>
public sealed record RevisionChanges(long Revision, DateTimeOffset Time, string Author, ImmutableArray<Change> Changes)
{
    /// <summary>The memory that it takes to keep it.</summary>
    public int Bytes { get; init; }

    /// <summary>A controller or a node made it. Snapshots do not keep this.</summary>
    public bool IsFenced { get; init; }

    internal ClusterState AppliedTo(ClusterState state) => state.After(Revision, Changes.Select(static change => (change.Key, change.After)));
}

/// <summary>
/// The past, kept twice within the same limits. The watch buffer has every recent revision: watchers read it at their own pace and hold nothing, and one that falls behind it
/// is cut off. The users' history leaves out <see cref="TransientKinds"/>, so that Leases and Events push nothing out of it. The two share what they have in common.
/// </summary>
sealed partial class History(int capacity, TimeSpan maxAge, long maxBytes, MemoryBudget? memory = null)
{
    /// <summary>How many revisions a watcher takes at once.</summary>
    const int Take = 256;

    /// <summary>A watcher whose client has stopped reading keeps what it took alive.</summary>
    const int TakeBytes = 128 << 10;

    readonly RevisionLog _buffer = new(capacity, maxAge, maxBytes, memory);
    readonly RevisionLog _lasting = new(capacity, maxAge, maxBytes, memory);
    readonly Lock _access = new();

    ClusterState _latest = ClusterState.Empty;
    long _newest;
    long _announced; // the latest revision that watchers may see; it is in the state already
    long _lastInexact; // the last revision that changed a transient object or a Secret that was purged since
    TaskCompletionSource<long> _more = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The first revision of the users' history. The state can be read at the one before it, too.</summary>
    public long Oldest
    {
        get
        {
            lock (_access) return _lasting.Compacted + 1;
        }
    }

    /// <summary>Adds the next revision. Watchers see it after <see cref="Announce"/>.</summary>
    /// <param name="state">Everything there is at this revision.</param>
    public void Add(RevisionChanges changes, ClusterState state)
    {
        lock (_access)
        {
            if (changes.Revision != _newest + 1)
                throw new InvalidOperationException($"Revision {changes.Revision} follows {_newest}, which leaves a gap.");

            (_newest, _latest) = (changes.Revision, state);
            _buffer.Add(changes, state);
            if (changes.Changes.Any(IsTransient))
            {
                _lastInexact = changes.Revision;
                if (changes.Changes.All(IsTransient)) return;
                changes = changes with { Changes = changes.Changes.RemoveAll(IsTransient) };
            }

            _lasting.Add(changes, state.WithoutTransient());
        }
    }

    /// <summary>Shows the watchers what was added, and wakes them.</summary>
    public void Announce()
    {
        TaskCompletionSource<long> more;
        lock (_access)
        {
            WakeKinds();
            _announced = _newest;
            _waiters.RemoveAll(TryWake);
            more = _more;
            _more = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        more.SetResult(0);
    }

    /// <summary>Replaces everything by what a snapshot has kept. The watch buffer starts after the last change that it lacks.</summary>
    public void Restart(KeptHistory kept)
    {
        lock (_access)
        {
            WakeAllKinds();
            var state = kept.Base;
            _lasting.Reset(state.WithoutTransient(), kept.BaseTime);
            foreach (var revision in kept.Revisions.TakeWhile(each => each.Revision <= kept.ExactFrom)) _lasting.Add(revision, state = revision.AppliedTo(state));
            _latest = state = kept.WithTransient(state);
            _buffer.Reset(state, time: null);
            _newest = _announced = _lastInexact = kept.ExactFrom;
            foreach (var revision in kept.Revisions.SkipWhile(each => each.Revision <= kept.ExactFrom)) Add(revision, state = revision.AppliedTo(state));
        }

        Announce();
    }

    /// <summary>All that is kept, as it is now.</summary>
    public KeptHistory Kept()
    {
        lock (_access) return _lasting.Kept() with { ExactFrom = _lastInexact, Transient = KeptHistory.TransientOf(_latest) };
    }

    /// <summary>The state at a revision: exact within the watch buffer, and without transient objects before it.</summary>
    /// <exception cref="CompactedException">It is no longer kept.</exception>
    /// <exception cref="FutureRevisionException">There is no such revision yet.</exception>
    public ClusterState StateAt(long revision)
    {
        lock (_access)
        {
            if (revision > _newest) throw new FutureRevisionException(revision, _newest);
            if (revision >= _buffer.Compacted) return _buffer.StateAt(revision);
            return revision >= _lasting.Compacted ? _lasting.StateAt(revision) : throw CompactedException.Read(revision, _lasting.Compacted);
        }
    }

    /// <summary>The state at a revision, with its transient objects.</summary>
    /// <exception cref="CompactedException">It is no longer in the watch buffer.</exception>
    /// <exception cref="FutureRevisionException">There is no such revision yet.</exception>
    public ClusterState ExactStateAt(long revision)
    {
        lock (_access) return revision >= _buffer.Compacted ? StateAt(revision) : throw CompactedException.Read(revision, _buffer.Compacted);
    }

    /// <summary>The revisions of the users' history from one to another, both included, as far as they are kept.</summary>
    public IReadOnlyList<RevisionChanges> Between(long first, long last)
    {
        lock (_access) return _lasting.Between(first, last);
    }

    /// <summary>Every revision after <paramref name="after"/>, once and in order, until cancelled.</summary>
    /// <param name="kind">With one, revisions that change nothing of it may be left out, but for each <see cref="BookmarkEvery"/>th.</param>
    /// <exception cref="CompactedException">The next revision is no longer kept.</exception>
    public async IAsyncEnumerable<RevisionChanges> WatchAsync(long after, [EnumeratorCancellation] CancellationToken token, string? kind = null)
    {
        StoreMetrics.Watching(true);
        try
        {
            var taken = new List<RevisionChanges>(Take);
            while (true)
            {
                var more = Read(after, taken, kind);
                foreach (var changes in taken)
                {
                    token.ThrowIfCancellationRequested();
                    Failpoints.Reach(Failpoint.WatchDelivering);
                    yield return changes;
                    after = changes.Revision;
                }

                if (taken.Count == 0) after = long.Max(after, await more.WaitAsync(token));
                taken.Clear();
            }
        }
        finally
        {
            StoreMetrics.Watching(false);
        }
    }

    static bool IsTransient(Change change) => TransientKinds.Has(change.Key);

    /// <summary>Takes what follows, and returns what completes when there is more than there was: with the revision up to which nothing was of interest.</summary>
    Task<long> Read(long after, List<RevisionChanges> taken, string? kind)
    {
        lock (_access)
        {
            if (after < _buffer.Compacted) throw new CompactedException(after, _buffer.Compacted + 1);
            for (long revision = after + 1, bytes = 0; revision <= _announced && taken.Count < Take && bytes < TakeBytes; revision++, bytes += taken[^1].Bytes) taken.Add(_buffer.At(revision));
            return kind is null ? _more.Task : NextOf(kind);
        }
    }
}
