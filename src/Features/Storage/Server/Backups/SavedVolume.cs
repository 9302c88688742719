using System.Text.Json.Serialization.Metadata;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile.Volumes.Moves;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.Volumes.Backups;

/// <summary>A claim's latest snapshot. It is stored before the state is saved, so each state names its own volumes.</summary>
sealed record SavedVolume(
    string Repository,
    string Namespace,
    string Claim,
    string? ClaimUid,
    string Run,
    string Snapshot,
    long Bytes,
    long ApparentBytes,
    DateTimeOffset Taken
) : IJsonRecord<SavedVolume>
{
    static JsonTypeInfo<SavedVolume> IJsonRecord<SavedVolume>.Json => BackupJson.Default.SavedVolume;

    public const string Prefix = "cluster-backup-volume ";

    /// <summary>Those at this target whose claims still exist.</summary>
    public static List<SavedVolume> All(ClusterState state, BackupSettings settings) =>
        state
            .ReadAll<SavedVolume>(Prefix)
            .FindAll(each =>
                each.Repository == settings.Repository && state.Find(each.ClaimKey())?.Metadata.Uid == each.ClaimUid
            );

    /// <summary>The claims with a built-in volume, except those that end with their pod.</summary>
    public static IEnumerable<(PersistentVolumeClaim Claim, PersistentVolume Volume)> Covered(ClusterState state) =>
        from claim in state.All<PersistentVolumeClaim>(PersistentVolumeClaim.KindName)
        where claim.NodeName() is not null && claim.Metadata.Controller()?.Kind != Pod.KindName
        let volume = VolumeSwitch.Find(state, claim.Spec.VolumeName)
        where volume is not null && volume.IsBuiltIn()
        select (claim, volume);

    public static IEnumerable<string> Excluded(ClusterState state) =>
        UncoveredData.All(state).Select(each => each.Text).Distinct();

    public string RecordName() => $"{Prefix}{Namespace}/{Claim}";

    public ResourceKey ClaimKey() => new(PersistentVolumeClaim.KindName, Namespace, Claim);

    public BackupSnapshot ToSnapshot() =>
        new()
        {
            Id = Snapshot,
            Bytes = Bytes,
            ApparentBytes = ApparentBytes,
        };
}
