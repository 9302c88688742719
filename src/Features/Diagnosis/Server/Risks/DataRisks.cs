using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.ControlPlane.Scheduling;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Tables;
using Orchestrator.Volumes;
using Orchestrator.Volumes.Backups;
using static Orchestrator.Contracts.Risk.Types;

namespace Orchestrator.ControlPlane.Risks;

/// <summary>The data that is lost with a machine's disks. Only a backup that passed a trial restore counts as verified. Pure.</summary>
sealed class DataRisks
{
    readonly ClusterState _state;
    readonly DateTimeOffset _now;
    readonly BackupSettings? _settings;
    readonly BackupProgress? _progress;
    readonly Dictionary<ResourceKey, SavedVolume> _saved = [];
    readonly List<BindMount> _mounts;
    readonly List<SavedMount> _savedMounts;
    readonly ILookup<(string, string), ReplicaMetrics> _replicas;

    public DataRisks(ClusterState state, DateTimeOffset now, IEnumerable<ReplicaMetrics>? replicas = null)
    {
        _replicas = (replicas ?? []).ToLookup(each => (each.Namespace, each.Claim));
        (_state, _now, _settings) = (state, now, BackupSettings.Of(state));
        (_mounts, _savedMounts) = (BindMount.Covered(state), SavedMount.All(state));
        if (_settings is null)
            return;
        _progress = BackupProgress.Of(state, _settings);
        _saved = SavedVolume.All(state, _settings).ToDictionary(each => each.ClaimKey());
    }

    string BackupFix =>
        _settings is null or { Suspended: true }
            ? "orch cluster backups schedule TARGET"
            : "orch cluster backups now --verify";

    /// <summary>For the only server.</summary>
    public Risk OfClusterState() =>
        new()
        {
            Category = Category.Data,
            Summary =
                $"the cluster's objects and images: {Loss(_progress?.Verified, _progress?.Saved, _settings?.Root)}",
            Fix = $"run three servers, or: {BackupFix}",
        };

    public IEnumerable<Risk> OfNode(string node)
    {
        var volumes = _state
            .All<PersistentVolume>(PersistentVolume.KindName)
            .Where(volume =>
                (volume.NodeName() ?? (volume.IsStatic() ? ClaimOf(volume)?.NodeName() : null)) == node
                && volume.Status.Usage != VolumeUsage.Unused
            );
        var hostPaths =
            from pod in _state.PodsOn(node)
            from mount in UncoveredData.WritableHostPaths(pod)
            select OfHostPath(PodOutcomes.WorkloadOf(_state, pod), mount);
        return volumes.Select(OfVolume).OfType<Risk>().Concat(hostPaths.Distinct());
    }

    /// <summary>Wherever it is stored.</summary>
    public IEnumerable<Risk> NotBackedUp()
    {
        if (_settings is null or { Suspended: true })
            yield return new()
            {
                Category = Category.Data,
                Summary =
                    "the cluster's objects, images, volumes and bind mounts, because no cluster backup is scheduled",
                Fix = BackupFix,
            };
        var uncovered =
            from data in UncoveredData.All(_state)
            let subject = _state.Find(data.Subject) is Pod pod ? PodOutcomes.WorkloadOf(_state, pod) : data.Subject
            select ObjectRisk.Of(Category.Data, subject, data.Text, data.Fix);
        foreach (var risk in uncovered.Distinct())
            yield return risk;
    }

    Risk OfHostPath(ResourceKey workload, BindMount mount)
    {
        if (!_mounts.Exists(each => each.Contains(mount)))
            return ObjectRisk.Of(
                Category.Data,
                workload,
                $"what it wrote to the host path {mount.Path} is lost: backups do not cover it",
                "keep the data in a claim"
            );
        var saved = _savedMounts.Find(each => each.Mount.Contains(mount));
        var verified = saved?.FirstRunStarted <= _progress?.Verified ? _progress?.Verified : null;
        var taken = verified is not null && verified == _progress?.Started ? verified : saved?.Taken;
        return ObjectRisk.Of(
            Category.Data,
            workload,
            $"bind mount {mount.Path}: {Loss(verified, taken, _settings?.Root)}",
            BackupFix
        );
    }

    PersistentVolumeClaim? ClaimOf(PersistentVolume volume) =>
        _state.Find<PersistentVolumeClaim>(
            PersistentVolumeClaim.KindName,
            volume.Spec.ClaimRef?.Namespace ?? "",
            volume.Spec.ClaimRef?.Name ?? ""
        );

    Risk? OfVolume(PersistentVolume volume)
    {
        if (volume.Spec.ClaimRef is null)
            return null;
        var claim = ClaimOf(volume);
        if (claim is null || !volume.IsBoundTo(claim) || claim.Spec.VolumeName != volume.Name)
            return volume.Spec.PersistentVolumeReclaimPolicy == ReclaimPolicy.Retain
                ? ObjectRisk.Of(
                    Category.Data,
                    volume.Key,
                    "all of it is lost: backups do not cover a volume without a claim",
                    "bind it to a claim, or delete it"
                )
                : null;
        if (claim.Metadata.Controller()?.Kind == Pod.KindName)
            return null; // meant to end with its pod
        if (_replicas[(claim.Namespace, claim.Name)].FirstOrDefault() is { DataUnixMilliseconds: > 0 } standby)
            return ObjectRisk.Of(
                Category.Data,
                claim.Key,
                $"the last {Durations.Text(TimeSpan.FromMilliseconds(standby.LagMilliseconds))} of writes are lost: "
                    + $"its standby on {standby.Node} is asynchronous",
                $"after the loss: orch volume promote {claim.Name} -n {claim.Namespace}"
            );
        return volume.IsBuiltIn()
            ? ObjectRisk.Of(Category.Data, claim.Key, LossOf(claim), BackupFix)
            : ObjectRisk.Of(
                Category.Data,
                claim.Key,
                "all of it is lost: backups cover only built-in volumes",
                "back it up by other means"
            );
    }

    string LossOf(PersistentVolumeClaim claim)
    {
        // A backup from before the claim was created is of an earlier claim with its name.
        var created = claim.Metadata.CreationTimestamp;
        var saved = _saved.GetValueOrDefault(claim.Key);
        var verified = saved is not null && created <= _progress?.Verified ? _progress.Verified : null;
        var own = _state
            .In<VolumeBackup>(VolumeBackup.KindName, claim.Namespace)
            .Where(each => each.ClaimKey() == claim.Key && BackupSettings.RunOf(each) is null)
            .Where(each => each.Status.Phase == VolumeOperationPhase.Succeeded && each.Status.StartTime >= created)
            .MaxBy(each => each.Status.StartTime);
        var taken = verified is not null && verified == _progress?.Started ? verified : saved?.Taken;
        var root = saved is not null
            ? _settings?.Root
            : _state
                .Find<BackupLocation>(BackupLocation.KindName, "", own?.Spec.Location ?? BackupLocation.DefaultName)
                ?.Root();
        return Loss(verified, new[] { taken, own?.Status.StartTime }.Max(), root);
    }

    string Loss(DateTimeOffset? verified, DateTimeOffset? latest, string? root)
    {
        if ((latest ?? verified) is not { } newest)
            return "all of it is lost: it has no backup";
        var loss = verified is { } time
            ? $"the last {Age(time)} of writes are lost, since its last verified backup"
                + (newest > time ? $"; an unverified one is {Age(newest)} old" : "")
            : $"it has no verified backup; an unverified one is {Age(newest)} old";
        return root is null || BackupTarget.IsS3(root)
            ? loss
            : $"{loss}. If the backup directory is on this machine, all is lost";
    }

    string Age(DateTimeOffset time) => Durations.Text(_now - time);
}
