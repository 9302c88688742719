using Orchestrator.Contracts;
using Orchestrator.Contracts.Telemetry;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using static Orchestrator.Contracts.LogGap.Types;

namespace Orchestrator.NodeAgent.Logs.History;

/// <summary>Merges the archived and the live logs of this node by time. It blocks, so it needs a thread of its own.</summary>
sealed class LogSearcher(
    LogStore store,
    LogArchiver archiver,
    PodPlaces places,
    Func<IEnumerable<Pod>> pods,
    TimeProvider time
)
{
    /// <summary>A search without a match sends empty batches, so that the server can tell it from a silent node.</summary>
    static readonly TimeSpan KeepAlive = TimeSpan.FromSeconds(1);

    /// <summary>A tail is looked for in these last parts of its range first, since reading all may take seconds.</summary>
    static readonly TimeSpan[] TailWindows = [TimeSpan.FromMinutes(5), TimeSpan.FromHours(2), TimeSpan.FromDays(2)];

    /// <exception cref="ArgumentException">The pattern or the selector is invalid.</exception>
    public IEnumerable<LogBatch> Search(LogSearch request)
    {
        const long MaxMilliseconds = long.MaxValue / 1_000_000;
        var (since, until) = (request.Range?.SinceMilliseconds ?? 0, request.Range?.UntilMilliseconds ?? 0);
        LineFilter filter = new(
            long.Clamp(since, 0, MaxMilliseconds) * 1_000_000,
            until is > 0 and < MaxMilliseconds ? until * 1_000_000 : long.MaxValue,
            request.Pattern is "" ? null : new(request.Pattern)
        );
        return request.Tail > 0 ? Tail(request, filter) : Search(request.Scope, request.Container, filter, new(0));
    }

    /// <param name="position">May move each live file past blocks that the filter does not want.</param>
    public IEnumerable<LogBatch> Search(
        LogScope scope,
        string container,
        LineFilter filter,
        LogBatcher batcher,
        Action<LiveLog, BlockBuffers>? position = null
    )
    {
        using BlockBuffers buffers = new();
        ScopeFilter matching = new(scope);
        SearchContext search = new(
            store,
            filter,
            source => matching.Matches(source) && (container is "" || source.Container == container),
            buffers,
            gap =>
            {
                if (Concerns(gap, filter, scope))
                    batcher.Add(gap);
            }
        );
        Dictionary<ulong, RunCursor> cursors = [];
        try
        {
            // Live files first: one that is deleted meanwhile has been archived by then.
            var live = OpenLive(search, matching, cursors, position);
            foreach (var name in scope.Namespace is "" ? store.NamespaceNames() : [scope.Namespace])
            {
                foreach (
                    var segment in store.Segments(name, each =>
                        matching.MayMatch(each)
                        && filter.Overlaps(each.First, each.Last)
                        && !live.Contains(each.Fingerprint)
                    )
                )
                    CursorOf(segment.Stream, name).Add(segment);
                store.Gaps(name, matching.Workload).ForEach(search.Report);
            }

            foreach (var gap in RetentionGaps(filter))
                search.Report(gap);
            foreach (var batch in Merge(cursors.Values, batcher))
                yield return batch;
        }
        finally
        {
            foreach (var cursor in cursors.Values)
                cursor.Dispose();
        }

        RunCursor CursorOf(ulong stream, string @namespace) =>
            cursors.TryGetValue(stream, out var cursor) ? cursor : cursors[stream] = new(search, @namespace);
    }

    IEnumerable<LogBatch> Tail(LogSearch request, LineFilter filter)
    {
        var end = long.Min(filter.Until, time.GetUtcNow().ToUnixTimeMilliseconds() * 1_000_000);
        var starts = TailWindows.Select(window => end - (window.Ticks * TimeSpan.NanosecondsPerTick));
        List<LogBatch> found = [];
        foreach (var since in starts.Where(each => each > filter.Since).Append(filter.Since))
        {
            found.Clear();
            foreach (
                var batch in Search(request.Scope, request.Container, filter with { Since = since }, new(request.Tail))
            )
            {
                if (batch.Entries.Count + batch.Gaps.Count > 0)
                    found.Add(batch);
                else
                    yield return batch;
            }

            if (found.Sum(each => each.Entries.Count) == request.Tail)
                break;
        }

        foreach (var batch in found)
            yield return batch;
    }

    static bool Concerns(LogGap gap, LineFilter filter, LogScope scope) =>
        gap.FromMilliseconds <= LogStore.MillisecondsOf(filter.Until)
        && (
            gap.ToMilliseconds == 0
            || gap.ToMilliseconds >= long.Max(LogStore.MillisecondsOf(filter.Since), scope.CreatedAfterMilliseconds)
        );

    /// <returns>The fingerprints of the opened files.</returns>
    HashSet<ulong> OpenLive(
        SearchContext search,
        ScopeFilter matching,
        Dictionary<ulong, RunCursor> cursors,
        Action<LiveLog, BlockBuffers>? position
    )
    {
        HashSet<ulong> opened = [];
        var runs = pods()
            .Where(pod => matching.Matches(LogRun.SourceOf(pod)))
            .SelectMany(pod => LogRun.Kept(places, pod));
        foreach (var run in runs.Where(each => search.Wants(each.Source)))
        {
            var files = run.Open(search.Buffers.Parser);
            if (archiver.RotationGap(run, files) is { } lost)
                search.Report(lost);

            // A segment has its times in its name, and a run that is still open has none.
            var archived = store
                .Segments(run.Source.Namespace, each => each.Stream == run.Stream)
                .ConvertAll(each => each.Fingerprint);
            var byArchived = files.ToLookup(each => archived.Contains(each.Fingerprint));
            foreach (var file in byArchived[true])
                file.Dispose();
            (cursors[run.Stream] = new(search, run.Source.Namespace)).Add(run.Source, byArchived[false]);
            foreach (var file in byArchived[false])
            {
                opened.Add(file.Fingerprint);
                position?.Invoke(file, search.Buffers);
            }
        }

        return opened;
    }

    IEnumerable<LogGap> RetentionGaps(LineFilter filter)
    {
        if (!store.IsEnabled)
            yield return new() { Reason = Reason.Disabled };
        else if (store.StartMilliseconds > 0 && !store.HasExpired(store.StartMilliseconds))
            yield return new() { Reason = Reason.NotStarted, ToMilliseconds = store.StartMilliseconds };
        else if (
            filter.Since > 0
            && store.HasExpired(LogStore.MillisecondsOf(filter.Since) + TimeSpan.MillisecondsPerMinute)
        )
            yield return new()
            {
                Reason = Reason.Expired,
                ToMilliseconds = (time.GetUtcNow() - store.Retention).ToUnixTimeMilliseconds(),
            };
    }

    IEnumerable<LogBatch> Merge(IEnumerable<RunCursor> cursors, LogBatcher batcher)
    {
        PriorityQueue<RunCursor, long> queue = new(cursors.Select(each => (each, each.Time)));
        var sent = time.GetTimestamp();
        for (var cursor = queue.Count > 0 ? queue.Dequeue() : null; cursor is not null; )
        {
            var (isOver, isDue) = (false, false);
            if (cursor is { HasLine: true, Source: { } source })
                batcher.Add(source, cursor.Take());
            else
                (isOver, isDue) = (!cursor.Advance(), time.GetElapsedTime(sent) > KeepAlive);
            if (isDue || batcher.IsFull)
            {
                yield return batcher.Take();
                sent = time.GetTimestamp();
            }

            if (isOver)
                cursor.Dispose();
            cursor =
                !isOver ? queue.EnqueueDequeue(cursor, cursor.Time)
                : queue.Count > 0 ? queue.Dequeue()
                : null;
        }

        foreach (var batch in batcher.Finish())
            yield return batch;
    }
}
