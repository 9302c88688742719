using System.Text.Json.Serialization.Metadata;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Volumes.Moves;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.Volumes.Backups;

/// <summary>A restored cluster's record that volumes and pods have yet to come back. The leader deletes it at the end.</summary>
/// <param name="WaitSeconds">How long nodes get to return with their volumes, from when the first one is ready.</param>
sealed record Recovery(int WaitSeconds, int Volumes) : IJsonRecord<Recovery>
{
    static JsonTypeInfo<Recovery> IJsonRecord<Recovery>.Json => BackupJson.Default.Recovery;

    public const string Name = "cluster-restore",
        PodPrefix = Name + "-pod ";

    public DateTimeOffset? Deadline { get; init; }

    /// <summary>Null if only problems are left.</summary>
    public string? Activity { get; init; }

    public IReadOnlyList<string> Problems
    {
        get;
        init => field = value ?? [];
    } = [];

    public static Recovery? Of(ClusterState state) => state.Read<Recovery>(Name);

    /// <summary>The records that start a recovery from the state of a backup.</summary>
    public static IEnumerable<Operation> Begin(ClusterState state, BackupSettings settings, int waitSeconds)
    {
        var saved = SavedVolume.All(state, settings).ToDictionary(each => each.ClaimKey(), each => each.Snapshot);
        List<PendingVolume> volumes =
        [
            .. SavedVolume
                .Covered(state)
                .Select(each => new PendingVolume(
                    each.Claim.Namespace,
                    each.Claim.Name,
                    each.Volume.Name,
                    saved.GetValueOrDefault(each.Claim.Key),
                    [.. ClaimGroup.Of(state, each.Claim.Key).Select(claim => claim.Name)]
                )),
        ];
        return
        [
            state.Put(Name, new Recovery(waitSeconds, volumes.Count) { Activity = "restoring: starting" }),
            .. volumes.Select(each => state.Put(each.RecordName(), each)),
            // Nothing else would create these again.
            .. from pod in state.All<Pod>(Pod.KindName)
            where
                pod.Metadata.Controller() is null
                && pod.Spec.NodeName is not null
                && !pod.IsTerminal()
                && !pod.IsBeingDeleted()
            select state.Put(RecordOf(pod), ModelJson.Encode<Resource>(pod), BackupJson.Default.ByteArray),
        ];
    }

    public static string RecordOf(Pod pod) => $"{PodPrefix}{pod.Namespace}/{pod.Name}";
}

/// <summary>A volume of the backup that has neither been found on a node nor been restored.</summary>
/// <param name="Snapshot">Null if the backup has none.</param>
/// <param name="Group">The claims that its pods use together, which must be on one node.</param>
sealed record PendingVolume(
    string Namespace,
    string Claim,
    string Volume,
    string? Snapshot,
    IReadOnlyList<string> Group
) : IJsonRecord<PendingVolume>
{
    static JsonTypeInfo<PendingVolume> IJsonRecord<PendingVolume>.Json => BackupJson.Default.PendingVolume;

    public const string Prefix = Recovery.Name + "-volume ";

    /// <summary>The name of its VolumeRestore.</summary>
    public string? Restore { get; init; }

    public string RecordName() => $"{Prefix}{Namespace}/{Claim}";

    public ResourceKey ClaimKey() => new(PersistentVolumeClaim.KindName, Namespace, Claim);
}
