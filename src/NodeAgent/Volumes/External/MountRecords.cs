using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using Orchestrator.Contracts;
using Orchestrator.NodeAgent.Supervision;
using Orchestrator.NodeAgent.Syscalls;

namespace Orchestrator.NodeAgent.Volumes.External;

enum MountKind
{
    Csi,
    Nfs,
    Device,
}

/// <summary>One external volume of one pod, with all that it takes to unmount it while no server is there.</summary>
/// <param name="Names">What the pod calls it.</param>
sealed record MountRecord(string PodUid, IReadOnlyList<string> Names, MountKind Kind)
{
    /// <summary>The PersistentVolume; null for an inline volume.</summary>
    public string? Volume { get; init; }

    /// <summary>The same for records that share a staged volume or an iSCSI session.</summary>
    public required string Shared { get; init; }

    /// <summary>What containers get: a directory, or a device.</summary>
    public required string Target { get; init; }

    public bool IsBlock { get; init; }

    public bool IsReadOnly { get; init; }

    /// <summary>Another node can take it over.</summary>
    public bool CanMove { get; init; }

    /// <summary>False while the mount may be half done.</summary>
    public bool IsReady { get; init; }

    /// <summary>Whether the target was a mount point when it was ready. A driver may publish a plain directory.</summary>
    public bool IsMountPoint { get; init; }

    /// <summary>The CSI driver, or the iSCSI portal.</summary>
    public required string Driver { get; init; }

    /// <summary>The CSI volume's id, or the iSCSI target's name.</summary>
    public required string Handle { get; init; }

    public string? Staging { get; init; }

    [JsonIgnore]
    public string Id => $"{PodUid}.{Names[0]}";
}

/// <summary>The node's external mounts, a file for each. It is flushed before the mount begins.</summary>
sealed class MountRecords
{
    readonly ConcurrentDictionary<string, MountRecord> _records = [];
    readonly ChangeSignal _added = new();
    readonly string _directory;

    public MountRecords(string dataDirectory)
    {
        _directory = Path.Combine(dataDirectory, "external-volumes");
        List<string> unreadable = [];
        foreach (var path in Directory.Exists(_directory) ? Directory.GetFiles(_directory, "*.json") : [])
        {
            try
            {
                var record = JsonSerializer.Deserialize(File.ReadAllBytes(path), MountJson.Default.MountRecord);
                _records[record?.Id ?? throw new JsonException("null")] = record;
            }
            catch (Exception e) when (e is JsonException or IOException)
            {
                unreadable.Add($"{path}: {e.Message}");
            }
        }

        Unreadable = unreadable;
    }

    /// <summary>The files that could not be read. Any volume may be mounted while there is one.</summary>
    public IReadOnlyList<string> Unreadable { get; }

    public IEnumerable<MountRecord> All => _records.Select(each => each.Value);

    public IReadOnlyList<MountRecord> Of(string? uid) => [.. All.Where(record => record.PodUid == uid)];

    public MountRecord? Find(string? uid, string volume) =>
        All.FirstOrDefault(record => record.PodUid == uid && record.Names.Contains(volume));

    /// <summary>Counts the volume as in use, at once and without waiting for the disk.</summary>
    public void Reserve(MountRecord record)
    {
        _records[record.Id] = record;
        _added.Notify();
    }

    /// <summary>Waits until there is a record.</summary>
    public Task AnyAsync(CancellationToken cancel) => _added.UntilAsync(() => !_records.IsEmpty, cancel);

    public void Save(MountRecord record)
    {
        PrivateDirectory.Make(_directory);
        DurableFile.Replace(PathOf(record), JsonSerializer.SerializeToUtf8Bytes(record, MountJson.Default.MountRecord));
        Reserve(record);
    }

    public void Delete(MountRecord record)
    {
        if (Directory.Exists(_directory))
            File.Delete(PathOf(record));
        _records.TryRemove(record.Id, out _);
    }

    string PathOf(MountRecord record) => Path.Combine(_directory, $"{record.Id}.json");
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true)]
[JsonSerializable(typeof(MountRecord))]
sealed partial class MountJson : JsonSerializerContext;
