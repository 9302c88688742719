using Orchestrator.Model.State;
using Orchestrator.Model.Storage.Operations;

namespace Orchestrator.Diagnosis;

/// <summary>Claims whose latest backup failed.</summary>
public static class VolumeBackupFindings
{
    /// <param name="clusterLocation">That of whole-cluster backups, which report their own failures.</param>
    public static IEnumerable<Finding> Of(ClusterState state, string clusterLocation) =>
        from backup in state.All<VolumeBackup>(VolumeBackup.KindName)
        where backup.Status.IsFinished() && backup.Spec.Location != clusterLocation
        group backup by backup.ClaimKey() into claim
        let latest = claim.MaxBy(each => (each.Status.CompletionTime, each.Metadata.Revision()))
        where latest.Status.Phase == VolumeOperationPhase.Failed && state.Find(claim.Key) is not null
        select new Finding(claim.Key, $"its latest backup failed: {latest.Status.Message}")
        {
            AlertName = AlertNames.BackupFailed,
            Advice = $"back it up again, or delete volumebackup/{latest.Name}",
        };
}
