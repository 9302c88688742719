using Orchestrator.Model.State;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Tables;
using Orchestrator.Reconcile.Volumes.Replication;

namespace Orchestrator.Volumes.Backups;

/// <summary>Tells an operator who removes a node how to get its data back. Pure.</summary>
static class RestoreHints
{
    public static IEnumerable<string> OfNode(ClusterState state, string node, DateTimeOffset now)
    {
        var saved = (BackupSettings.Of(state) is { } settings ? SavedVolume.All(state, settings) : []).ToLookup(each =>
            each.ClaimKey()
        );
        foreach (var (claim, _) in SavedVolume.Covered(state).Where(each => each.Claim.NodeName() == node))
        {
            if (ReplicaGroup.Of(state, claim.Key)?.Promotable is { } standby)
            {
                yield return $"claim {claim.Namespace}/{claim.Name} has a standby on node {standby.Node}: orch volume promote {claim.Name} -n {claim.Namespace}";
                continue;
            }

            var own =
                from backup in state.In<VolumeBackup>(VolumeBackup.KindName, claim.Namespace)
                where backup.ClaimKey() == claim.Key && BackupSettings.RunOf(backup) is null
                where
                    backup.Status.Phase == VolumeOperationPhase.Succeeded
                    && backup.Status.StartTime >= claim.Metadata.CreationTimestamp
                select (Time: backup.Status.StartTime, Location: backup.Spec.Location ?? BackupLocation.DefaultName);
            var (time, location) = own.Concat(
                    saved[claim.Key].Select(each => (Time: (DateTimeOffset?)each.Taken, BackupSettings.Location))
                )
                .OrderBy(each => each.Time)
                .LastOrDefault();
            yield return now - time is { } age
                ? $"claim {claim.Namespace}/{claim.Name} has a backup from {Durations.Text(age)} ago: orch volume restore {claim.Name} -n {claim.Namespace} --location {location} --overwrite"
                : $"claim {claim.Namespace}/{claim.Name} has no known backup";
        }

        foreach (var mount in SavedMount.All(state).Where(each => each.Mount.Node == node))
            yield return $"{mount.Mount} has a backup from {Durations.Text(now - mount.Taken)} ago: it is restored when a machine of that name joins";
    }
}
