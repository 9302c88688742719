using Orchestrator.Contracts;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;

namespace Orchestrator.NodeAgent.Logs.History;

/// <summary>Deletes every copy that this node has of some pods' logs.</summary>
sealed class LogPurger(
    LogStore store,
    PodArchive removed,
    PodPlaces places,
    Func<IEnumerable<Pod>> pods,
    TimeProvider time
)
{
    /// <returns>The number of files.</returns>
    /// <exception cref="IOException">Some are left.</exception>
    public long Purge(LogScope scope)
    {
        ScopeFilter matching = new(scope);
        using var exclusive = store.Exclusively();

        // In the order in which lines move, so that none slips from a later place into an earlier one.
        var runs = pods()
            .Where(pod => matching.Matches(LogRun.SourceOf(pod)))
            .SelectMany(pod => LogRun.All(places, pod));
        long files = runs.Sum(PurgeLive) + removed.Purge(matching.MatchesRemoved);
        foreach (var segment in store.Segments(scope.Namespace, matching.MayMatch))
        {
            if (!MayBelong(store.PathOf(scope.Namespace, segment), matching))
                continue;
            store.Delete(scope.Namespace, segment);
            files++;
        }

        if (files == 0 || !store.IsEnabled)
            return files;
        store.AddGap(
            scope.Namespace,
            matching.Workload,
            new()
            {
                Reason = LogGap.Types.Reason.Purged,
                ToMilliseconds = time.GetUtcNow().ToUnixTimeMilliseconds(),
                Detail = $"{(scope.Kind is "" ? "" : $"{scope.Kind}/{scope.Name}")} {scope.Selector}".Trim(),
            }
        );
        store.Trim();
        return files;
    }

    // The shim appends, so it goes on at the start of a truncated file.
    static int PurgeLive(LogRun run)
    {
        using RotatedFiles files = new(run.Path);
        files.OpenNewer();
        return files.OldestFirst.Count(file => file.Truncate());
    }

    static bool MayBelong(string path, ScopeFilter matching)
    {
        try
        {
            using var file = SegmentFile.TryOpen(path);
            return file is not null && matching.Matches(file.Source);
        }
        catch (InvalidDataException)
        {
            return true; // its lines may still be readable with zstd
        }
    }
}
