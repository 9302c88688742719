using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Volumes;
using Orchestrator.Reconcile.Pods;
using static Orchestrator.Contracts.LogGap.Types;

namespace Orchestrator.NodeAgent.Logs.History;

/// <summary>
/// Archives each log file once nobody writes it: after a rotation, and before the agent deletes it. A file is archived
/// whole or not at all, so no position has to survive a crash. No failure here keeps a pod from starting or stopping.
/// </summary>
sealed partial class LogArchiver(LogStore store, PodPlaces places, OutcomeLog outcomes, TimeProvider time, ILogger log)
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The loop rests so many times as long as it worked, so that floods take a third of a core at most.</summary>
    const int RestFactor = 2;

    const int RoundsPerTrim = 5;

    /// <summary>For each run, its first file that is not handled yet, and those that are, even if evicted since.</summary>
    readonly ConcurrentDictionary<ulong, (ulong Next, ulong[] Handled)> _progress = [];

    /// <summary>By the path of a current run: when its last rotated file was written.</summary>
    Dictionary<string, DateTime> _rotations = [];

    public void Open(bool hasRunPods) => Attempt(() => store.Open(hasRunPods));

    public async Task RunAsync(Func<IEnumerable<(Pod Pod, PodFacts Facts)>> pods, CancellationToken cancel)
    {
        using PeriodicTimer timer = new(Interval, time);
        for (var round = 0; store.IsEnabled && await timer.WaitForNextTickAsync(cancel); round++)
        {
            var (start, rotated) = (time.GetTimestamp(), Rotated(pods()));
            if (rotated.Count > 0 || round % RoundsPerTrim == 0)
                await DiskWork.RunAsync(() => ArchiveRotated(rotated));
            if (rotated.Count > 0)
                await Task.Delay(time.GetElapsedTime(start) * RestFactor, time, cancel);
        }

        await Task.Delay(Timeout.InfiniteTimeSpan, time, cancel);
    }

    /// <summary>Archives the rotated files of these pods.</summary>
    public void ArchiveRotated(IEnumerable<Pod> pods)
    {
        foreach (var pod in pods)
            Attempt(() => LogRun.Kept(places, pod).ForEach(run => Archive(run, hasEnded: false)));
        Attempt(store.Trim);
    }

    /// <summary>Archives all files of the runs that the caller is about to delete.</summary>
    public Task ArchiveEndedAsync(Pod pod, Func<LogSource, bool> isDeleted) =>
        store.IsEnabled ? DiskWork.RunAsync(() => Attempt(() => ArchiveEnded(pod, isDeleted))) : Task.CompletedTask;

    /// <summary>Drops history while something else needs its space. It does not throw.</summary>
    public void MakeRoom(Func<bool> isNeeded) => Attempt(() => store.MakeRoom(isNeeded));

    /// <summary>The lines that rotation may have dropped before the oldest of these files; null if none.</summary>
    public LogGap? RotationGap(LogRun run, List<LiveLog> files)
    {
        if (!store.IsEnabled || files is not [var oldest, ..] || !run.MayHaveDroppedFiles)
            return null;
        var (next, handled) = _progress.GetValueOrDefault(run.Stream, (0, []));
        if (files.Exists(each => each.Fingerprint == next || handled.Contains(each.Fingerprint)))
            return null;
        var archived = store.Segments(run.Source.Namespace, each => each.Stream == run.Stream);
        return archived.Exists(each => each.Fingerprint == oldest.Fingerprint)
            ? null
            : new()
            {
                Reason = Reason.Rotated,
                FromMilliseconds = archived is [.., var last]
                    ? LogStore.MillisecondsOf(last.Last)
                    : run.Source.CreatedMilliseconds,
                ToMilliseconds = LogStore.MillisecondsOf(oldest.First),
                Detail = $"pod {run.Source.Pod}",
            };
    }

    void ArchiveEnded(Pod pod, Func<LogSource, bool> isDeleted)
    {
        foreach (var run in LogRun.Kept(places, pod).Where(each => isDeleted(each.Source)))
        {
            Attempt(() => Archive(run, hasEnded: true));
            _progress.TryRemove(run.Stream, out _);
        }

        store.Trim();
    }

    // One stat for each container, since this runs every second.
    List<Pod> Rotated(IEnumerable<(Pod Pod, PodFacts Facts)> pods)
    {
        Dictionary<string, DateTime> rotations = [];
        List<Pod> rotated = [];
        foreach (var (pod, facts) in pods)
        {
            var paths = facts.Containers.Select(each =>
                places.LogOf($"{pod.Metadata.Uid}", each.Key, each.Value.Instances - 1)
            );
            var hasChanged = false;
            foreach (var path in paths)
            {
                // The newer file must have a record: containerd writes to the old one until it has reopened the log.
                if (
                    new FileInfo($"{path}.1") is not { Exists: true } last
                    || new FileInfo(path) is not { Exists: true, Length: > 0 }
                )
                    continue;
                rotations[path] = last.LastWriteTimeUtc;
                hasChanged |= _rotations.GetValueOrDefault(path) != last.LastWriteTimeUtc;
            }

            if (hasChanged)
                rotated.Add(pod);
        }

        _rotations = rotations;
        return rotated;
    }

    void Archive(LogRun run, bool hasEnded)
    {
        using BlockBuffers buffers = new();

        // Opened under the lock, so that nothing which a purge has deleted is archived after it.
        using var exclusive = store.Exclusively();
        var files = run.Open(buffers.Parser);
        try
        {
            if (RotationGap(run, files) is { } lost)
                store.AddGap(run.Source.Namespace, run.Workload, lost);
            var handled = _progress.GetValueOrDefault(run.Stream, (0, [])).Handled;
            var finished = hasEnded ? files : [.. files.SkipLast(1)];
            foreach (var (index, file) in finished.Index().Where(each => !handled.Contains(each.Item.Fingerprint)))
            {
                if (TrySave(run, file, buffers) is not { } gap)
                    continue;
                gap.FromMilliseconds = LogStore.MillisecondsOf(file.First);
                gap.ToMilliseconds =
                    index + 1 < files.Count
                        ? LogStore.MillisecondsOf(files[index + 1].First)
                        : time.GetUtcNow().ToUnixTimeMilliseconds();
                store.AddGap(run.Source.Namespace, run.Workload, gap);
            }

            if (files is [.., var newest])
                _progress[run.Stream] = (newest.Fingerprint, [.. finished.Select(each => each.Fingerprint)]);
        }
        finally
        {
            files.ForEach(each => each.Dispose());
        }
    }

    LogGap? TrySave(LogRun run, LiveLog file, BlockBuffers buffers)
    {
        var isSaved = false;
        if (Attempt(() => isSaved = store.TryAdd(run.Source, file, buffers)) is { } failure)
            return new() { Reason = Reason.NotSaved, Detail = failure.Split(" : ")[0] };
        if (!isSaved)
            return new() { Reason = Reason.DiskPressure };
        outcomes.For(DependencyChecks.LogHistory).Succeeded();
        return null;
    }

    /// <returns>Why it failed.</returns>
    string? Attempt(Action action)
    {
        try
        {
            action();
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            var outcome = outcomes.For(DependencyChecks.LogHistory);
            if (outcome.ConsecutiveFailures == 0)
                LogFailed(log, failure.Message);
            outcome.Failed(failure.Message);
            return failure.Message;
        }
    }

    [LoggerMessage(8301, LogLevel.Warning, "failed to update the log history: {Problem}")]
    private static partial void LogFailed(ILogger log, string problem);
}
