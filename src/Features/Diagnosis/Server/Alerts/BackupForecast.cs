using Orchestrator.ApiServer.Nodes;
using Orchestrator.Contracts;
using Orchestrator.Diagnosis;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Volumes;
using Orchestrator.Volumes.Backups;

namespace Orchestrator.ControlPlane.Alerts;

/// <summary>Warns of claims whose scheduled backups are about to fail.</summary>
static class BackupForecast
{
    /// <summary>Of the free space, which also shrinks as the volume grows, and of the longest allowed pause.</summary>
    const int WarningPercent = 70;

    public static IEnumerable<Finding> Of(ClusterState state, MetricsReply usage)
    {
        var cluster = BackupSettings.Of(state) is { Suspended: false } settings ? settings : null;
        var covered = SavedVolume.Covered(state).Select(each => each.Claim.Key).ToHashSet();
        var volumes = usage.Nodes.SelectMany(node => ClaimUsage.Of(state, node)).ToLookup(each => each.Volume);
        var backups = state
            .All<VolumeBackup>(VolumeBackup.KindName)
            .Where(each => each.Status.Phase == VolumeOperationPhase.Succeeded)
            .ToLookup(each => each.ClaimKey(), each => each.Status);
        foreach (var claim in state.All<PersistentVolumeClaim>(PersistentVolumeClaim.KindName))
        {
            if (PauseLimitOf(state, claim, covered.Contains(claim.Key) ? cluster : null) is not { } limit)
                continue;
            var latest = backups[claim.Key].MaxBy(each => each.CompletionTime);
            var volume = volumes[claim.Spec.VolumeName ?? ""].FirstOrDefault() ?? new();
            var finding = BackupMethods.Of(claim) switch
            {
                null => new(claim.Key, $"its next backup will fail: {BackupMethods.Invalid}"),
                BackupMethods.Live => null,
                var method => Space(claim, method, volume) ?? Pause(claim, latest?.PauseMilliseconds ?? 0, limit),
            };
            if (finding is not null)
                yield return finding with
                {
                    AlertName = AlertNames.LimitNear,
                };
        }
    }

    /// <summary>In seconds; null if no backup of the claim is scheduled.</summary>
    static int? PauseLimitOf(ClusterState state, PersistentVolumeClaim claim, BackupSettings? cluster)
    {
        var schedules = state
            .In<VolumeBackupSchedule>(VolumeBackupSchedule.KindName, claim.Namespace)
            .Select(each => each.Spec)
            .Where(each => each.ClaimName == claim.Name || each.Selector?.Matches(claim.Metadata.Labels) == true)
            .ToList();
        return schedules
            .Where(each => !each.Suspend)
            .Select(each => (int?)(each.MaxPauseSeconds ?? VolumeBackupSpec.DefaultMaxPauseSeconds))
            .Append(cluster is null ? null : schedules.FirstOrDefault()?.MaxPauseSeconds ?? cluster.MaxPauseSeconds)
            .Min();
    }

    static Finding? Space(PersistentVolumeClaim claim, string method, VolumeMetrics volume)
    {
        var percent = method == BackupMethods.Copy ? volume.CopySpacePercent : volume.BackupSpacePercent;
        var summary =
            percent > 100
                ? "its next backup will fail: there is no room for the temporary copy"
                : $"it is outgrowing its backups: their temporary copy needs {percent} % of the free space";
        var remedy =
            volume.LimitBytes > 0 && method != BackupMethods.Copy
                ? "raise its storage request"
                : "make room on its node";
        return percent < WarningPercent
            ? null
            : new(claim.Key, summary) { Advice = $"{remedy}, or {BackupMethods.LiveAdvice}" };
    }

    static Finding? Pause(PersistentVolumeClaim claim, long milliseconds, int limitSeconds) =>
        milliseconds * 100 < limitSeconds * 1000L * WarningPercent
            ? null
            : new(
                claim.Key,
                FormattableString.Invariant(
                    $"its last backup paused the pods for {milliseconds / 1000.0:0.0} s, and backups fail at {limitSeconds} s"
                )
            )
            {
                Advice = $"raise the schedule's --max-pause, or {BackupMethods.LiveAdvice}",
            };
}
