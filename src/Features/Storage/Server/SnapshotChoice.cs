using System.Security.Cryptography;
using System.Text;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Backups;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile.Volumes.Inventory;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.Volumes;

/// <summary>Chooses the snapshot of a restore in a repository that copies of the cluster may also have written to.</summary>
/// <param name="source">The claim that was backed up.</param>
/// <param name="all">Oldest first.</param>
sealed class SnapshotChoice(ClusterState state, ResourceKey source, IEnumerable<BackupSnapshot> all)
{
    const int IncarnationBytes = 4;

    readonly List<BackupSnapshot> _snapshots = [.. all.Where(each => each.Claim == source.Name)];
    readonly string _own = IncarnationOf(state);

    /// <summary>
    /// Differs between clusters, and after each restore. The members' incarnation alone would be empty in every new
    /// cluster, also in one that was restored with a new CA.
    /// </summary>
    public static string IncarnationOf(ClusterState state)
    {
        var restores = state.Revision / Store.OfflineStore.RevisionBump;
        var text = $"{VolumeIdentity.ClusterOf(state)}/{MemberRecord.Incarnation(state)}/{restores}";
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, IncarnationBytes);
    }

    /// <param name="id">The start of an id; null for the default.</param>
    /// <exception cref="VolumeOperationException">None or several match.</exception>
    public BackupSnapshot Pick(string? id) =>
        _snapshots.FindAll(each => each.Id.StartsWith(id ?? "", StringComparison.Ordinal)) switch
        {
            [] => throw new VolumeOperationException(
                $"claim {source.Name} has no {(id is null ? "backup" : $"snapshot {id}")} in this location; see `orch volume backups`"
            ),
            _ when id is null => Default() ?? throw new VolumeOperationException(NoDefaultReason()),
            [var only] => only,
            _ => throw new VolumeOperationException($"several snapshots begin with {id}"),
        };

    /// <summary>Null if the user has to choose.</summary>
    public BackupSnapshot? Default()
    {
        // Earlier releases name no incarnation.
        if (_snapshots.Exists(each => each.Incarnation == _own) || _snapshots is [.., { Incarnation: "" }])
            return _snapshots.FindLast(each => !IsForeign(each));

        // A restored state has VolumeBackups of the incarnations that it descends from.
        var recorded = state
            .In<VolumeBackup>(VolumeBackup.KindName, source.Namespace)
            .Select(each => each.Status.Snapshot)
            .ToHashSet();
        var foreign = _snapshots.FindAll(IsForeign);
        if (foreign.FindLast(each => recorded.Contains(ShortId(each))) is { } ancestor)
            return _snapshots.FindLast(each => each.Incarnation is "" || each.Incarnation == ancestor.Incarnation);

        // A new cluster that replaces a lost one has no data for the claim.
        var hasVolume = state.Find(source) is PersistentVolumeClaim { Spec.VolumeName: not null };
        return !hasVolume && foreign.DistinctBy(each => each.Incarnation).Count() == 1 ? foreign[^1] : null;
    }

    public string NoDefaultReason() =>
        $"the newest snapshot of claim {source.Name}, {ShortId(_snapshots[^1])}, {Origin(_snapshots[^1])}; "
        + "see `orch volume backups`, and name one with --snapshot";

    /// <summary>What the user must know about a restore of this snapshot; null if nothing.</summary>
    public string? WarningFor(BackupSnapshot chosen)
    {
        List<string> warnings = [];
        if (IsForeign(chosen))
            warnings.Add($"snapshot {ShortId(chosen)} {Origin(chosen)}");
        if (_snapshots[^1] is var newest && IsForeign(newest) && newest.Incarnation != chosen.Incarnation)
            warnings.Add($"the newer snapshot {ShortId(newest)} was skipped: it {Origin(newest)}");
        if (chosen.Live)
            warnings.Add($"snapshot {ShortId(chosen)} is a live backup, so its files are not of one instant");
        return warnings.Count > 0 ? string.Join("; ", warnings) : null;
    }

    bool IsForeign(BackupSnapshot snapshot) => snapshot.Incarnation is not "" && snapshot.Incarnation != _own;

    string Origin(BackupSnapshot snapshot) =>
        $"was written by another cluster or incarnation ({snapshot.Incarnation}, not {_own})";

    static string ShortId(BackupSnapshot snapshot) => snapshot.Id[..ResticRepository.ShortIdLength];
}
