using System.Runtime.CompilerServices;
using System.Text.Json;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;

namespace Orchestrator.Model.Storage;

/// <summary>Whether a node can hold replicated volumes. It is part of the node's inventory.</summary>
/// <param name="FreeBytes">Above the eviction threshold, roughly.</param>
/// <param name="Problem">Why it can't, to follow "node NAME".</param>
public sealed record ReplicaSupport(long FreeBytes, string? Problem = null)
{
    static readonly ReplicaSupport Missing = new(0, "has not reported support for replicated volumes; upgrade it");
    static readonly ConditionalWeakTable<Record, ReplicaSupport> Parsed = [];

    public static ReplicaSupport Of(ClusterState state, string node) =>
        state.Find(RestoreEpoch.InventoryKey(node)) is Record record ? Parsed.GetValue(record, Parse) : Missing;

    /// <summary>Whether a change of this object can alter what <see cref="Of"/> returns.</summary>
    public static bool DependsOn(ResourceKey key) =>
        key.Kind == Record.KindName && key.Name.StartsWith(RestoreEpoch.InventoryPrefix, StringComparison.Ordinal);

    /// <summary>Why the node can't allocate so much for new copies; null if it can.</summary>
    public static string? Refusal(ClusterState state, string node, long bytes) =>
        Of(state, node).Problem is { } problem ? $"node {node} {problem}"
        : Available(state, node) is var free && free < bytes
            ? $"node {node} has about {ByteSize.Text(Math.Max(0, free))} of free disk space, and {ByteSize.Text(bytes)} is needed"
        : null;

    /// <summary>The free space, less the copies that the node is about to create.</summary>
    public static long Available(ClusterState state, string node) =>
        Of(state, node).FreeBytes
        - state
            .All<PersistentVolume>(PersistentVolume.KindName)
            .Where(volume => volume.IsReplicated() && volume.NodeName() == node && IsUnallocated(volume))
            .Sum(volume => Math.Min(ReplicatedVolumes.ImageBytes(volume), long.MaxValue >> 20));

    static bool IsUnallocated(PersistentVolume volume) =>
        volume.Status.Usage == VolumeUsage.Unused
        || (volume.IsStandby() && volume.Annotation(VolumeAnnotations.StandbyStage) is null);

    // The rest of the inventory is Reconcile's, and was validated when it was stored.
    static ReplicaSupport Parse(Record record)
    {
        using var inventory = JsonDocument.Parse(record.Data);
        return inventory.RootElement.TryGetProperty("replication", out var own)
            ? new(
                own.GetProperty("freeBytes").GetInt64(),
                own.TryGetProperty("problem", out var problem) ? problem.GetString() : null
            )
            : Missing;
    }
}
