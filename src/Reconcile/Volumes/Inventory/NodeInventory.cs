using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;

namespace Orchestrator.Reconcile.Volumes.Inventory;

/// <summary>A built-in volume on a node's disk.</summary>
/// <param name="Identity">Null for an unfinished copy, or a directory that an earlier release left behind.</param>
/// <param name="Expired">Whether its node has run for the whole trash time since; null from earlier releases.</param>
public sealed record HeldVolume(
    string Name,
    VolumeIdentity? Identity = null,
    DateTimeOffset? TrashedAt = null,
    bool? Expired = null
);

/// <summary>What a node last reported of its built-in volumes. The record outlives the node, which may rejoin.</summary>
/// <param name="TrashSeconds">How long it keeps deleted volumes.</param>
/// <param name="Evicted">The latest volumes that disk pressure has purged from its trash.</param>
public sealed record NodeInventory(
    IReadOnlyList<HeldVolume> Volumes,
    long TrashSeconds,
    IReadOnlyList<HeldVolume> Evicted
)
{
    /// <summary>Null from earlier releases.</summary>
    public ReplicaSupport? Replication { get; init; }

    /// <summary>Keeps the record below the size limit of an object.</summary>
    public const int MaxLength = 700_000;

    public const long MaxTrashSeconds = 365 * 24 * 3600;

    static readonly ConditionalWeakTable<Record, NodeInventory> Parsed = [];

    /// <summary>Null if its agent is of a release that reports none. See also <see cref="RestoreEpoch.HasReported"/>.</summary>
    public static NodeInventory? Of(ClusterState state, string node) => In(state.Find(RestoreEpoch.InventoryKey(node)));

    public static IEnumerable<(string Node, NodeInventory Inventory)> All(ClusterState state) =>
        state.Records(RestoreEpoch.InventoryPrefix).Select(record => (NodeOf(record.Key), Cached(record)));

    /// <summary>Null for any other object than an inventory's record.</summary>
    public static NodeInventory? In(Resource? resource) =>
        resource is Record record && IsRecord(record.Key) ? Cached(record) : null;

    public static bool IsRecord(ResourceKey key) =>
        key.Kind == Record.KindName && key.Name.StartsWith(RestoreEpoch.InventoryPrefix, StringComparison.Ordinal);

    public static string NodeOf(ResourceKey record) => record.Name[RestoreEpoch.InventoryPrefix.Length..];

    /// <exception cref="JsonException">It is not a valid inventory.</exception>
    public static NodeInventory Parse(string json) =>
        json.Length <= MaxLength
        && JsonSerializer.Deserialize(json, InventoryJson.Default.NodeInventory)
            is { TrashSeconds: >= 0 and <= MaxTrashSeconds, Replication: null or { FreeBytes: >= 0 } } inventory
        && inventory.Volumes.Concat(inventory.Evicted).All(IsValid)
        && inventory.Volumes.DistinctBy(each => each.Name).Count() == inventory.Volumes.Count
            ? inventory
            : throw new JsonException("the volume inventory is too large, or has an invalid or repeated entry");

    public static bool IsValid(HeldVolume? volume) =>
        volume is { Name.Length: <= 253, TrashedAt: null or { Year: < 9000 } }
        && volume.Identity is null or { Generation: >= 0 and < long.MaxValue / 2, CapacityBytes: >= 0 }
        && PersistentVolume.IsProvisioned(volume.Name)
        && volume.Name.All(each => char.IsAsciiLetterOrDigit(each) || each is '-' or '.');

    public HeldVolume? Find(string volume) => Volumes.FirstOrDefault(each => each.Name == volume);

    public string ToJson() => JsonSerializer.Serialize(this, InventoryJson.Default.NodeInventory);

    static NodeInventory Cached(Record record) => Parsed.GetValue(record, static each => Parse(each.Data));
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(NodeInventory))]
public sealed partial class InventoryJson : JsonSerializerContext;
