using System.Globalization;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Time;
using Orchestrator.NodeAgent.Containers;
using static Orchestrator.Contracts.LogGap.Types;

namespace Orchestrator.NodeAgent.Logs.History;

/// <summary>
/// A node's archived logs, bounded by age and size. Whatever it deletes before its time leaves a gap that searches
/// report. Thread-safe; its methods block, and throw <see cref="IOException"/> if the disk fails.
/// </summary>
sealed class LogStore(string directory, TimeSpan retention, LogDisk disk, TimeProvider time)
{
    /// <summary>Each takes an inode, and 48 bytes of memory.</summary>
    public const int MaxSegments = 50_000;

    /// <summary>A flood in one namespace leaves the others three quarters.</summary>
    const int NamespaceShares = 4;

    readonly Lock _lock = new();

    /// <summary>Held while a segment is written, so that searches need not wait for that.</summary>
    readonly Lock _writing = new();

    public TimeSpan Retention => retention;

    public bool IsEnabled => retention > TimeSpan.Zero;

    /// <summary>When the history began on a node that had run pods before; 0 if it has it all.</summary>
    public long StartMilliseconds { get; private set; }

    public long Bytes
    {
        get
        {
            lock (_lock)
                return Namespaces.Values.Sum(each => each.Bytes);
        }
    }

    Dictionary<string, NamespaceLogs> Namespaces => field ??= Load();

    string Temporary => Path.Combine(directory, ".segment");

    public static long MillisecondsOf(long nanoseconds) => nanoseconds / 1_000_000;

    /// <summary>Creates the directory, or deletes it if the history is off.</summary>
    /// <param name="hasRunPods">Their logs are incomplete if the directory is new.</param>
    public void Open(bool hasRunPods)
    {
        var marker = Path.Combine(directory, ".start");
        if (!IsEnabled)
        {
            Syscalls.Tree.Delete(directory);
            return;
        }

        DurableFile.CreatePrivateDirectory(directory);
        File.Delete(Temporary);
        if (
            File.Exists(marker)
            && long.TryParse(File.ReadAllText(marker), NumberStyles.None, CultureInfo.InvariantCulture, out var start)
            && start < int.MaxValue * 10_000L
        )
        {
            StartMilliseconds = start;
            return;
        }

        StartMilliseconds = hasRunPods ? time.GetUtcNow().ToUnixTimeMilliseconds() : 0;
        DurableFile.Replace(marker, System.Text.Encoding.ASCII.GetBytes($"{StartMilliseconds}"));
    }

    public string PathOf(string @namespace, Segment segment) => Path.Combine(directory, @namespace, segment.FileName);

    public List<string> NamespaceNames()
    {
        lock (_lock)
            return [.. Namespaces.Keys];
    }

    public List<Segment> Segments(string @namespace, Func<Segment, bool> wanted)
    {
        lock (_lock)
            return [.. Namespaces.GetValueOrDefault(@namespace)?.Segments.Where(wanted) ?? []];
    }

    /// <param name="workload">Its hash; 0 for all.</param>
    public List<LogGap> Gaps(string @namespace, uint workload)
    {
        lock (_lock)
            return
            [
                .. from entry in Namespaces.GetValueOrDefault(@namespace)?.Gaps.Entries ?? []
                where workload == 0 || entry.Workload == 0 || entry.Workload == workload
                select entry.Gap.Clone(),
            ];
    }

    /// <summary>Archives a file that nobody writes any longer. It is durable on return, and may be repeated.</summary>
    /// <returns>False if the disk is too full for it.</returns>
    public bool TryAdd(LogSource source, LiveLog log, BlockBuffers buffers)
    {
        using var writing = _writing.EnterScope();
        if (Segments(source.Namespace, each => each.Fingerprint == log.Fingerprint).Count > 0)
            return true;
        if (disk.IsShort())
            return false;
        try
        {
            DurableFile.CreatePrivateDirectory(directory);
            LogBlock? times;
            using (var output = File.Create(Temporary))
                times = SegmentFile.Write(output, source, log, buffers);
            if (times is not var (first, last, _))
                return true;
            var stream = Segment.HashOfStream(source.Uid, source.Container, source.Instance);
            var workload = Segment.HashOfWorkload(source.Workload);
            DurableFile.Flush(Temporary);
            Commit(
                source.Namespace,
                new(first, last, workload, stream, log.Fingerprint, new FileInfo(Temporary).Length)
            );
            return true;
        }
        finally
        {
            File.Delete(Temporary);
        }
    }

    /// <summary>It is saved by the next <see cref="Trim"/>.</summary>
    public void AddGap(string @namespace, uint workload, LogGap gap)
    {
        lock (_lock)
            Of(@namespace).AddGap(workload, gap);
    }

    public void Delete(string @namespace, Segment segment)
    {
        lock (_lock)
            Namespaces.GetValueOrDefault(@namespace)?.Delete(segment);
    }

    /// <summary>No other thread writes a segment until the scope ends.</summary>
    public Lock.Scope Exclusively() => _writing.EnterScope();

    /// <summary>Applies the age, the size limits and the disk's free space, and saves the gaps.</summary>
    public void Trim()
    {
        lock (_lock)
        {
            if (Namespaces.Count == 0)
                return;
            Expire();
            var budget = disk.Budget();
            long Weight(NamespaceLogs logs) => logs.Bytes + (logs.Segments.Count * (budget / MaxSegments));
            foreach (var logs in Namespaces.Values)
            {
                while (Weight(logs) > budget / NamespaceShares)
                    EvictOldest(logs, Reason.SizeLimit);
            }

            while (Namespaces.Values.Sum(Weight) > budget && Namespaces.Values.MaxBy(Weight) is { } largest)
                EvictOldest(largest, Reason.SizeLimit);
            MakeRoom(disk.IsShort);
            foreach (var logs in Namespaces.Values)
                logs.SaveGaps();
        }
    }

    /// <summary>Drops the oldest logs of the largest namespace for as long as something else needs the space.</summary>
    public void MakeRoom(Func<bool> isNeeded)
    {
        lock (_lock)
        {
            while (
                Namespaces.Values.MaxBy(each => each.Bytes + each.Segments.Count) is { Segments.Count: > 0 } largest
                && isNeeded()
            )
                EvictOldest(largest, Reason.DiskPressure);
        }
    }

    public bool HasExpired(long milliseconds) =>
        time.HasElapsed(DateTimeOffset.FromUnixTimeMilliseconds(milliseconds), retention);

    void Commit(string @namespace, Segment segment)
    {
        DurableFile.CreatePrivateDirectory(DirectoryOf(@namespace));
        DurableFile.Rename(Temporary, PathOf(@namespace, segment), onRenamed: () =>
        {
            lock (_lock)
                Of(@namespace).Add(segment);
        });
    }

    // The gap is noted in memory first, so that it is reported even if the disk can't take it.
    static void EvictOldest(NamespaceLogs logs, Reason reason)
    {
        var oldest = logs.Segments[0];
        logs.AddGap(
            oldest.Workload,
            new()
            {
                Reason = reason,
                FromMilliseconds = MillisecondsOf(oldest.First),
                ToMilliseconds = MillisecondsOf(oldest.Last),
            }
        );
        logs.Delete(oldest);
    }

    void Expire()
    {
        foreach (var (name, logs) in Namespaces)
        {
            while (logs.Segments is [var oldest, ..] && HasExpired(MillisecondsOf(oldest.Last)))
                logs.Delete(oldest);
            foreach (var entry in logs.Gaps.Entries.Where(each => HasExpired(each.Gap.ToMilliseconds)).ToList())
                logs.IsUnsaved |= logs.Gaps.Entries.Remove(entry);

            // Unless a segment is on its way into the directory.
            if (logs.Segments.Count + logs.Gaps.Entries.Count > 0 || !_writing.TryEnter())
                continue;
            try
            {
                Syscalls.Tree.Delete(DirectoryOf(name));
                Namespaces.Remove(name);
            }
            finally
            {
                _writing.Exit();
            }
        }
    }

    NamespaceLogs Of(string @namespace) =>
        Namespaces.TryGetValue(@namespace, out var logs) ? logs : Namespaces[@namespace] = new(DirectoryOf(@namespace));

    string DirectoryOf(string @namespace) =>
        PodPlaces.IsSafe(@namespace)
            ? Path.Combine(directory, @namespace)
            : throw new InvalidDataException($"\"{@namespace}\" can't be a file name");

    Dictionary<string, NamespaceLogs> Load() =>
        (IsEnabled && Directory.Exists(directory) ? Directory.GetDirectories(directory) : [])
            .Where(path => PodPlaces.IsSafe(Path.GetFileName(path)))
            .ToDictionary(path => Path.GetFileName(path), path => NamespaceLogs.Load(path, time.GetUtcNow()));
}
