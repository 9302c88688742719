using System.Text.Json;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts.Time;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Syscalls;
using Orchestrator.Reconcile.Pods;

namespace Orchestrator.NodeAgent.Logs;

/// <summary>How much of removed pods a node keeps.</summary>
sealed record ArchiveLimits
{
    /// <summary>The store's history, by which removed pods are found, lasts longer.</summary>
    public TimeSpan Age { get; init; } = TimeSpan.FromHours(24);

    /// <summary>Each is read when the agent starts.</summary>
    public int Pods { get; init; } = 500;

    /// <summary>For all pods together: little even of a small disk.</summary>
    public long Bytes { get; init; } = 64 << 20;

    /// <summary>For one run of one container: a few thousand lines.</summary>
    public int LogBytes { get; init; } = 256 << 10;
}

/// <summary>
/// Keeps the final status and the last logs of removed pods, a directory for each. When it is full, pods that were
/// merely stopped go before those that failed, so that a busy node does not lose the evidence of a crash.
/// </summary>
sealed partial class PodArchive(
    string directory,
    PodPlaces places,
    ArchiveLimits limits,
    TimeProvider time,
    ILogger log
)
{
    const string StatusFile = "pod.json";

    static readonly TimeSpan ExpiryInterval = TimeSpan.FromMinutes(1);

    readonly Lock _lock = new();

    Dictionary<string, Entry> Entries => field ??= Load();

    /// <summary>Whether the node has ever removed a pod.</summary>
    public bool Exists => Directory.Exists(directory);

    /// <summary>Deletes the logs of a pod that has been torn down, and keeps their ends and its status. May be repeated.</summary>
    /// <exception cref="IOException">The logs can't be deleted. Failing to keep something only loses that.</exception>
    public void MoveIn(Pod pod, string uid, PodFacts facts)
    {
        lock (_lock)
        {
            // Under the lock, so that a purge finds what is read here.
            Dictionary<string, byte[]> files = [];
            Attempt(() => ReadLogs(pod, uid, facts, files));

            // First, because on a full disk this makes the room.
            Tree.Delete(places.LogsOf(uid));
            ObjectMeta metadata = new()
            {
                Name = pod.Name,
                Namespace = pod.Namespace,
                Uid = uid,
                Labels = pod.Metadata.Labels,
                OwnerReferences = pod.Metadata.OwnerReferences,
                CreationTimestamp = pod.Metadata.CreationTimestamp,
                DeletionTimestamp = time.GetUtcNow(),
            };
            Attempt(() => Write(new Pod { Metadata = metadata, Status = facts.Status }, uid, files));
        }
    }

    /// <summary>The name and final status of a removed pod; null if they are not kept.</summary>
    public Pod? Find(string uid) => EntryOf(uid)?.Pod;

    /// <summary>The log file of a removed pod's container; null if it is not kept.</summary>
    public string? LogOf(string uid, string container, bool previous) =>
        EntryOf(uid) is { } entry
        && PodPlaces.IsSafe(container)
        && Path.Combine(entry.Path, LogName(container, previous)) is var path
        && File.Exists(path)
            ? path
            : null;

    /// <summary>Deletes the logs of these pods, and keeps their status.</summary>
    /// <returns>The number of files.</returns>
    public int Purge(Func<Pod, bool> matches)
    {
        lock (_lock)
        {
            var files = Entries
                .Values.Where(each => matches(each.Pod))
                .SelectMany(each => Directory.GetFiles(each.Path, "*.log"))
                .ToList();
            files.ForEach(File.Delete);
            return files.Count;
        }
    }

    /// <summary>Deletes what has expired, until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            await Task.Delay(ExpiryInterval, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (_lock)
                Attempt(Trim);
        }
    }

    static string LogName(string container, bool previous) =>
        previous ? $"{container}.previous.log" : $"{container}.log";

    Entry? EntryOf(string uid)
    {
        lock (_lock)
            return Entries.GetValueOrDefault(uid) is { } entry && !IsExpired(entry) ? entry : null;
    }

    bool IsExpired(Entry entry) =>
        entry.RemovedAt is { } removed && time.GetUtcNow() - time.Rebase(removed) > limits.Age;

    void ReadLogs(Pod pod, string uid, PodFacts facts, Dictionary<string, byte[]> files)
    {
        foreach (var (container, known) in facts.Containers.Where(each => pod.IsArchived(each.Key)))
        {
            for (var back = 1; back <= Math.Min(2, known.Instances); back++)
            {
                if (LogTail.Read(places.LogOf(uid, container, known.Instances - back), limits.LogBytes) is { } tail)
                    files[LogName(container, previous: back == 2)] = tail;
            }
        }
    }

    void Write(Pod pod, string uid, Dictionary<string, byte[]> logs)
    {
        if (Entries.ContainsKey(uid))
            return;
        var status = ModelJson.Encode(pod);
        var path = Path.Combine(PrivateDirectory.Make(directory), Guid.NewGuid().ToString("N"));
        Directory.CreateDirectory(path);
        Entries[uid] = new Entry(path, pod, status.Length + logs.Values.Sum(content => (long)content.Length));
        try
        {
            File.WriteAllBytes(Path.Combine(path, StatusFile), status);
            foreach (var (name, content) in logs)
                File.WriteAllBytes(Path.Combine(path, name), content);
        }
        finally
        {
            Trim();
        }
    }

    void Trim()
    {
        var bytes = Entries.Values.Sum(entry => entry.Bytes);
        var leastValuableFirst = Entries
            .OrderByDescending(each => IsExpired(each.Value))
            .ThenBy(each => each.Value.IsFailure)
            .ThenBy(each => each.Value.RemovedAt);
        foreach (var (uid, entry) in leastValuableFirst.ToList())
        {
            if (!IsExpired(entry) && Entries.Count <= limits.Pods && bytes <= limits.Bytes)
                return;
            Tree.Delete(entry.Path);
            Entries.Remove(uid);
            bytes -= entry.Bytes;
        }
    }

    Dictionary<string, Entry> Load()
    {
        Dictionary<string, Entry> entries = [];
        foreach (var path in Directory.Exists(directory) ? Directory.GetDirectories(directory) : [])
        {
            try
            {
                var pod = ModelJson.DecodeResource(File.ReadAllBytes(Path.Combine(path, StatusFile))) as Pod;
                var uid = pod?.Metadata.Uid ?? throw new JsonException("it holds no pod");
                entries[uid] = new Entry(path, pod, new DirectoryInfo(path).GetFiles().Sum(file => file.Length));
            }
            catch (Exception e) when (e is JsonException or FileNotFoundException)
            {
                // Nothing here is flushed, so a power cut may leave a part.
                LogLost(log, $"{path}: {e.Message}");
                Tree.Delete(path);
            }
        }

        return entries;
    }

    void Attempt(Action action)
    {
        try
        {
            action();
        }
        catch (IOException e)
        {
            LogLost(log, e.Message);
        }
    }

    sealed record Entry(string Path, Pod Pod, long Bytes)
    {
        public DateTimeOffset RemovedAt { get; } = Pod.Metadata.DeletionTimestamp ?? DateTimeOffset.MinValue;

        public bool IsFailure { get; } = PodEnding.Of(Pod.Status).IsFailure;
    }

    [LoggerMessage(220, LogLevel.Warning, "the status or logs of a removed pod can't be kept: {Problem}")]
    private static partial void LogLost(ILogger log, string problem);
}
