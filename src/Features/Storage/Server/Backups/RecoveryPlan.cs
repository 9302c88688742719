using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Volumes;
using Orchestrator.Reconcile.Volumes.Inventory;
using Orchestrator.Reconcile.Volumes.Moves;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.Volumes.Backups;

/// <summary>The next step of a recovery: which volumes have survived, and where the others are restored. Pure.</summary>
sealed class RecoveryPlan(ClusterState state, DateTimeOffset now, Ids ids, TimeRebase? rebase = null)
{
    const int MaxProblems = 20,
        MaxNodesNamed = 5;

    static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(2);

    readonly List<string> _problems = [];
    readonly Dictionary<(string Namespace, string Claim), string> _targets = [];

    /// <summary>With pods where their volumes go, so that replicas are spread as the scheduler would.</summary>
    ClusterState _supposed = ClusterState.Empty;

    public List<IReadOnlyList<Operation>> Transactions { get; } = [];

    public static bool IsBack(ClusterState state, string? node) =>
        state.Find<Node>(Node.KindName, "", node ?? "") is { } found
        && !RestoreEpoch.IsBeforeRestore(state, found.Status.SessionEpoch);

    /// <returns>Null once all is done.</returns>
    public Recovery? Decide(Recovery recovery)
    {
        var pending = state.ReadAll<PendingVolume>(PendingVolume.Prefix).FindAll(each => !TryFinish(each));
        var nodes = state.All<Node>(Node.KindName).ToList();
        if (nodes.Count + pending.Count > 0 && !nodes.Exists(node => node.IsReady() && IsBack(state, node.Name)))
            return recovery with { Activity = "restoring: waiting for a node to join" };
        var wait = TimeSpan.FromSeconds(recovery.WaitSeconds);
        var start = StoredTimes.Repair(recovery.Deadline - wait, now) ?? now;
        recovery = recovery with { Deadline = start + wait };
        var deadline = rebase.Apply(start) + wait;

        // Until its lease has expired, a lost node counts as ready and could be given a volume.
        var absent = RestoreEpoch
            .AwaitedNodes(state)
            .Select(name => state.Find<Node>(Node.KindName, "", name))
            .OfType<Node>()
            .ToList();
        if (absent.Exists(node => now < deadline || node.IsReady()))
            return recovery with
            {
                Activity =
                    $"restoring: waiting until {deadline:u} for nodes to return ({string.Join(", ", absent.Take(MaxNodesNamed).Select(node => node.Name))}); `orch node rm` gives one up now, with any newer data on it",
            };

        _supposed = state;
        foreach (var volume in pending)
            if (RestoreOf(volume) is { Spec.Node: { } node } restore && restore.IsActive())
                Suppose(volume, node);
        var restoring = pending.Count(Restore);

        // After the choice of nodes, for which their pods were the models.
        Transactions.AddRange(
            absent.Select(node => (Operation[])[new Expect(node.Key, node.Metadata.Revision()), new Delete(node.Key)])
        );
        var pods = state
            .ReadAll(Recovery.PodPrefix, BackupJson.Default.ByteArray)
            .Select(json => (Pod)ModelJson.DecodeResource(json))
            .ToList();
        var free = pods.FindAll(pod => !pending.Exists(each => pod.Claims().Contains(each.ClaimKey())));
        free.ForEach(Recreate);
        if (pending.Count + pods.Count + Transactions.Count == 0)
            return null;
        var copies = pending.Select(RestoreOf).OfType<VolumeRestore>().Select(each => each.Status).ToList();
        var bytes = copies.Sum(each => each.TotalBytes ?? 0) is > 0 and var total
            ? $"; {ByteSize.Text(copies.Sum(each => each.Bytes ?? 0))} of {ByteSize.Text(total)} in progress"
            : "";
        return recovery with
        {
            Activity =
                restoring > 0 || pending.Count == 0
                    ? $"restoring: {recovery.Volumes - pending.Count} of {recovery.Volumes} volumes are back{bytes}"
                    : null,
            Problems = [.. _problems.Take(MaxProblems)],
        };
    }

    bool TryFinish(PendingVolume pending)
    {
        if (
            state.Find(pending.ClaimKey()) is PersistentVolumeClaim claim
            && claim.Spec.VolumeName == pending.Volume
            && !claim.IsBeingDeleted()
            && !HasSurvived(pending)
        )
            return false;
        List<Operation> operations = [new Delete(JsonRecords.KeyOf(pending.RecordName()))];
        if (
            RestoreOf(pending) is
            { Status.Phase: not (VolumeOperationPhase.Switched or VolumeOperationPhase.Succeeded) } needless
        )
            operations.Add(new Delete(needless.Key));
        Transactions.Add(operations);
        return true;
    }

    // A later volume of the claim, as after a move, is bound to it when its node reports.
    bool HasSurvived(PendingVolume pending) =>
        NodeInventory
            .All(state)
            .Where(each => RestoreEpoch.HasReported(state, each.Node))
            .SelectMany(each => each.Inventory.Volumes)
            .Any(held => held.Name == pending.Volume && held.Identity?.Successor is null);

    VolumeRestore? RestoreOf(PendingVolume pending) =>
        state.Find<VolumeRestore>(VolumeRestore.KindName, pending.Namespace, pending.Restore ?? "");

    /// <returns>Whether it is under way.</returns>
    bool Restore(PendingVolume pending)
    {
        var (claim, last) = ((PersistentVolumeClaim)state.Find(pending.ClaimKey())!, RestoreOf(pending)); // or it had finished
        if (last?.IsActive() == true)
            return true;
        if (claim.NodeName() is { } own && IsBack(state, own) && !RestoreEpoch.HasReported(state, own))
            return IsReady(own) || Blocked(pending, $"node {own} has not said whether it has the volume");
        if (pending.Snapshot is null)
            return StartEmpty(pending, claim);
        if (last is not null && now < last.Status.CompletionTime + RetryDelay)
            return Blocked(pending, $"{last.Status.Message}; it is retried");
        var (node, problem) = Choose(pending, claim, avoid: last?.Spec.Node);
        if (node is null)
            return Blocked(pending, $"{problem}; join or label a node that fits");
        Suppose(pending, node);
        var uid = ids.Uid();
        VolumeRestore restore = new()
        {
            Metadata = new()
            {
                Name = $"recovery-{uid[..8]}",
                Namespace = pending.Namespace,
                Uid = uid,
                Annotations = new Dictionary<string, string>
                {
                    [VolumeAnnotations.StandIn] = "true",
                    [DataOwners.AnyOwner] = "true",
                },
            },
            Spec = new()
            {
                ClaimName = pending.Claim,
                Location = BackupSettings.Location,
                Snapshot = pending.Snapshot,
                Node = node,
                Overwrite = true,
                Force = true,
            },
        };
        Transactions.Add([
            new Create(restore),
            state.Put(pending.RecordName(), pending with { Restore = restore.Name }),
            .. last is null ? [] : (Operation[])[new Delete(last.Key)],
        ]);
        return true;
    }

    // A volume that no pod had mounted was empty, and is provisioned anew.
    bool StartEmpty(PendingVolume pending, PersistentVolumeClaim claim)
    {
        if (ClaimMachine.Apply(state, claim.Key, new ClaimEvent.Unbind()) is not { Refusal: null } unbinding)
            return Blocked(
                pending,
                "the backup has no snapshot of it; bring its node back, restore it from another location, or delete the claim to give up its data"
            );
        Transactions.Add(
            IsBack(state, claim.NodeName()) ? [new Delete(JsonRecords.KeyOf(pending.RecordName()))] : unbinding.Writes
        );
        return true;
    }

    (string? Node, string Problem) Choose(PendingVolume pending, PersistentVolumeClaim claim, string? avoid)
    {
        if (
            pending
                .Group.Where(name => name != pending.Claim)
                .Select(name => NodeOfSibling(pending with { Claim = name }))
                .FirstOrDefault(IsReady) is
            { } taken
        )
            return (taken, "");
        var pods = ClaimGroup.PodsOf(_supposed, pending.Namespace, pending.Group);
        Func<string, bool>[] exclusions =
        [
            node => node != claim.NodeName() || node == avoid,
            node => node == avoid,
            _ => false,
        ];
        var choices = exclusions.Select(isExcluded => VolumeTargets.Choose(_supposed, [claim], pods, isExcluded));
        return choices.FirstOrDefault(each => each.Node is not null) is { Node: not null } found
            ? found
            : choices.Last();
    }

    string? NodeOfSibling(PendingVolume sibling) =>
        _targets.GetValueOrDefault((sibling.Namespace, sibling.Claim))
        ?? (
            state.Find(sibling.ClaimKey()) is PersistentVolumeClaim claim
            && (
                state.Read<PendingVolume>(sibling.RecordName()) is not { } its
                || its.Volume != claim.Spec.VolumeName
                || HasSurvived(its)
            )
                ? claim.NodeName()
                : null
        );

    void Suppose(PendingVolume pending, string node)
    {
        _targets[(pending.Namespace, pending.Claim)] = node;
        foreach (var pod in ClaimGroup.PodsOf(state, pending.Namespace, [pending.Claim]))
            _supposed = _supposed.With(pod with { Spec = pod.Spec with { NodeName = node } });
        if (state.Find(pending.ClaimKey()) is PersistentVolumeClaim claim)
            _supposed = _supposed.With(ClaimReconciler.VolumeOf(state, claim, node));
    }

    void Recreate(Pod saved)
    {
        Delete done = new(JsonRecords.KeyOf(Recovery.RecordOf(saved)));
        if (state.Find(saved.Key) is Pod present)
        {
            if (
                present.Metadata.Uid != saved.Metadata.Uid
                || present.AwaitsFinalizers()
                || (!present.IsBeingDeleted() && IsBack(state, present.Spec.NodeName))
            )
                Transactions.Add([done]);
        }
        else if (
            state.Find(new(Model.Meta.Namespace.KindName, "", saved.Namespace))
            is not { Metadata.DeletionTimestamp: null }
        )
            Transactions.Add([done]);
        else
            Transactions.Add([
                done,
                new Create(
                    saved with
                    {
                        Metadata = saved.Metadata.Unversioned() with { Uid = ids.Uid() },
                        Spec = saved.Spec with { NodeName = null, EphemeralContainers = [] },
                        Status = new(),
                    }
                ),
            ]);
    }

    bool IsReady(string? node) => state.Find<Node>(Node.KindName, "", node ?? "")?.IsReady() == true;

    bool Blocked(PendingVolume pending, string why)
    {
        _problems.Add($"claim {pending.Namespace}/{pending.Claim} is not restored: {why}");
        return false;
    }
}
