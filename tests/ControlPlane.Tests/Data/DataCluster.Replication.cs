using System.Globalization;
using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.Reconcile.Volumes.Inventory;
using Orchestrator.Reconcile.Volumes.Moves;
using Orchestrator.Reconcile.Volumes.Replication;
using Orchestrator.Volumes;
using Orchestrator.Volumes.Replication;
using Phase = Orchestrator.Model.Storage.Operations.VolumeOperationPhase;

namespace Orchestrator.ControlPlane.Tests.Data;

/// <summary>
/// The real decisions about standbys and promotions. A snapshot is a copy of the file, with its time in the first line;
/// <c>StandbyTests</c> has the transfer and its faults.
/// </summary>
sealed partial class DataCluster
{
    public const int PromoteAfterSeconds = 60,
        MaxLagSeconds = 30;

    const string SnapshotName = "snapshot";
    const int FenceSeconds = 10;

    readonly Dictionary<string, (long Epoch, DateTimeOffset Since)> _silent = [];

    /// <summary>Whether claims are replicated, and promoted automatically.</summary>
    public bool Replicates { get; }

    /// <summary>Called at each switch to a standby, with the move and what the standby and the primary hold.</summary>
    public Action<VolumeMove, string, string>? OnPromote { get; set; }

    public ReplicationFacts Facts => new(GetUtcNow(), Away, HealthOf, _ids.Uid);

    string ClaimAnnotations =>
        Replicates
            ? $$"""{ {{VolumeAnnotations.Replicated}}: "true", {{VolumeAnnotations.PromoteAfter}}: {{PromoteAfterSeconds}}s, {{VolumeAnnotations.PromoteMaxLag}}: {{MaxLagSeconds}}s }"""
            : "{}";

    public ReplicaGroup? GroupOf(string claim) => ReplicaGroup.Of(State, KeyOf(claim));

    /// <summary>One round for each standby that can be reached.</summary>
    public void Sync()
    {
        foreach (var group in ReplicaGroup.All(State).Where(group => StandbyReconciler.CanStream(State, group)))
        {
            if (group.Target is { } target)
                TrySend(group, target);
        }

        Settle();
    }

    /// <summary>The node's pods go on until their fence falls, if they have one.</summary>
    public void Cut(DataNode node)
    {
        node.IsUp = false;
        node.CutAt = GetUtcNow();
        _cluster.Kill(node.Name);
    }

    /// <summary>As <c>orch volume promote</c>.</summary>
    /// <returns>Why it was refused; null if the move was created.</returns>
    public string? Promote(string claim, bool machineIsOff = false)
    {
        VolumeMoveSpec spec = new()
        {
            ClaimName = claim,
            Promote = new() { DataTime = DateTimeOffset.UnixEpoch, MachineIsOff = machineIsOff },
        };
        try
        {
            var plan = PromotionPlan.Of(State, KeyOf(claim), spec)!;
            ReplicaMetrics report = new()
            {
                Namespace = "shop",
                Claim = claim,
                Node = plan.Standby.Node,
                DataUnixMilliseconds = HealthOf(plan.Standby).DataTime?.ToUnixTimeMilliseconds() ?? 0,
            };
            var time = plan.Describe(State, [report], allowsLoss: true).DataUnixMilliseconds;
            var promotion =
                time == 0 ? new() : spec.Promote with { DataTime = DateTimeOffset.FromUnixTimeMilliseconds(time) };
            VolumeMove move = new()
            {
                Metadata = new() { Namespace = "shop", Name = $"move-{State.Revision}" },
                Spec = spec with { Promote = promotion },
            };
            Request(draft => draft.Add(new Create(move)));
            return null;
        }
        catch (VolumeOperationException refused)
        {
            return refused.Message;
        }
    }

    void Replicate()
    {
        foreach (
            var node in Nodes.Where(node =>
                !node.IsUp && GetUtcNow() - node.CutAt >= TimeSpan.FromSeconds(FenceSeconds)
            )
        )
            node.StopFencedPods();
        foreach (var node in State.All<Node>(Node.KindName))
        {
            if (!NodeHealth.IsSilent(node))
                _silent.Remove(node.Name);
            else if (_silent.GetValueOrDefault(node.Name).Epoch != node.Status.SessionEpoch)
                _silent[node.Name] = (node.Status.SessionEpoch, GetUtcNow());
        }

        foreach (var move in VolumeOperations.Active(State).OfType<VolumeMove>().Take(1).ToList())
            Advance(move);
        foreach (var writes in StandbyReconciler.Obsolete(State).ToList())
            Commit(writes);
        foreach (var group in ReplicaGroup.All(State))
        {
            foreach (var set in group.Standbys.Where(set => set == group.Target || set == group.Promotable))
                Open(group, set);
            Commit(
                Promotion.Due(State, group, Facts) is { } move
                    ? [new Create(move)]
                    : StandbyReconciler.Decide(State, group, Facts).Writes
            );
        }
    }

    /// <summary>One phase a second, so that other decisions and backups fall between them.</summary>
    void Advance(VolumeMove move)
    {
        var status = move.Status;
        try
        {
            if (status.Phase == Phase.Switched)
                Confirm(move);
            else if (RestoreEpoch.IsBeforeRestore(State, move.Metadata.Revision()))
                throw new VolumeOperationException("it is not repeated after a cluster restore");
            else if (status.Phase == Phase.Pending)
                Begin(move, PromotionPlan.Of(State, move.ClaimKey(), move.Spec)!);
            else if (!IsUp(status.Node) || (!move.MayLoseWrites() && !IsUp(status.SourceNode)))
                throw new VolumeOperationException("a node is not ready");
            else if (
                status.Phase == Phase.Copying
                || VolumeSwitch.Writers(State, move).Any(pod => !pod.IsBeingDeleted())
            )
                Write(move, status with { Phase = Phase.Stopping }, SwitchSteps.Stop(State, move, force: false));
            else if (VolumeSwitch.Writers(State, move).Count > 0)
                return;
            else if (VolumeSwitch.Obstacle(State, move) is { } obstacle)
                throw new VolumeOperationException(obstacle);
            else if (status.Phase == Phase.Stopping)
                Finalize(move);
            else
                Switch(move);
        }
        catch (VolumeOperationException failure)
        {
            Write(
                move,
                new()
                {
                    Phase = Phase.Failed,
                    Message = failure.Message,
                    CompletionTime = GetUtcNow(),
                },
                []
            );
        }
    }

    void Begin(VolumeMove move, PromotionPlan plan) => Write(move, plan.Started(move.Status), []);

    void Finalize(VolumeMove move)
    {
        var group = GroupOf(move.Spec.ClaimName)!;
        var set = group.Standbys.Single(each => each.Volumes[0].Name == move.Status.Volumes[0].To);
        var isLossless = TrySend(group, set);
        if (
            SnapshotOf(set) is not var (time, rows)
            || time < move.Spec.Promote?.DataTime
            || !(isLossless || move.MayLoseWrites())
        )
            throw new VolumeOperationException("the standby's data is older than allowed");
        File.WriteAllText(Host(set.Node).FileOf(set.Volumes[0].Name), rows);
        Write(move, move.Status with { Phase = Phase.Finalizing, DataTime = isLossless ? null : time }, []);
    }

    void Switch(VolumeMove move)
    {
        var (status, volume) = (move.Status, move.Status.Volumes[0]);
        Write(move, status with { Phase = Phase.Switched }, VolumeSwitch.Switch(State, move));
        OnPromote?.Invoke(
            move,
            File.ReadAllText(Host(status.Node).FileOf(volume.To)),
            File.ReadAllText(Host(status.SourceNode).FileOf(volume.From!))
        );
    }

    void Confirm(VolumeMove move)
    {
        if (!IsUp(move.Status.Node))
            return;
        var (host, name) = (Host(move.Status.Node), move.Status.Volumes[0].To);
        if (!host.Directories.Exists(name) || host.Guard.Ledger.IdentityOf(name)?.Successor is not null)
            throw new VolumeOperationException("the volume is outdated");
        host.Guard.MarkUsed(name);
        Write(
            move,
            move.Status with
            {
                Phase = Phase.Succeeded,
            },
            [.. VolumeSwitch.DeleteOld(State, move), .. StandbySet.AfterSwitch(State, move, _ids.Uid)]
        );
    }

    void Write(VolumeMove move, VolumeOperationStatus status, IEnumerable<Operation> writes) =>
        Commit([.. writes, new UpdateStatus(move.With(status))]);

    void Open(ReplicaGroup group, StandbySet set)
    {
        var (host, volume) = (Host(set.Node), ReplicaLink.VolumesOf(State, group, set).Single());
        if (!IsUp(set.Node) || host.Directories.Exists(volume.Name))
            return;
        var (path, origin) = (host.Directories.PathOf(volume.Name), volume.Standby);
        if (
            origin.ConsumesSeed
            && host.Directories.Exists(origin.Seed)
            && !(host.Guard.Ledger.IdentityOf(origin.Seed)?.Generation > origin.SeedGeneration)
        )
        {
            Directory.Move(host.Directories.PathOf(origin.Seed), path);
            File.Delete(host.FileOf(volume.Name));
        }

        Directory.CreateDirectory(path);
        host.Guard.Ledger.IdentifyStandby(volume.Name, VolumeIdentity.Parse(origin.Identity));
        host.Guard.Ledger.Rescan();
    }

    bool TrySend(ReplicaGroup group, StandbySet set)
    {
        Open(group, set);
        var (source, name) = (Host(group.Node), group.Members[0].Volume.Name);
        if (
            !IsUp(group.Node)
            || !IsUp(set.Node)
            || HealthOf(set).IsWritable
            || !File.Exists(source.FileOf(name))
            || source.Guard.Ledger.IdentityOf(name)?.Successor is not null
        )
            return false;
        var snapshot = $"{GetUtcNow():O}\n{File.ReadAllText(source.FileOf(name))}";
        File.WriteAllText(SnapshotFile(source, name), snapshot);
        File.WriteAllText(SnapshotFile(Host(set.Node), set.Volumes[0].Name), snapshot);
        return true;
    }

    StandbyHealth HealthOf(StandbySet set) =>
        IsUp(set.Node)
            ? new()
            {
                IsAllocated = Host(set.Node).Directories.Exists(set.Volumes[0].Name),
                DataTime = SnapshotOf(set)?.Time,
                IsWritable = File.Exists(Host(set.Node).FileOf(set.Volumes[0].Name)),
            }
            : new();

    (DateTimeOffset Time, string Rows)? SnapshotOf(StandbySet set) =>
        SnapshotFile(Host(set.Node), set.Volumes[0].Name) is var file
        && File.Exists(file)
        && File.ReadAllText(file).Split('\n') is [var time, var rows]
            ? (DateTimeOffset.Parse(time, CultureInfo.InvariantCulture), rows)
            : null;

    static string SnapshotFile(DataNode node, string volume) =>
        Path.Combine(node.Directories.PathOf(volume), SnapshotName);

    TimeSpan Away(string node) => _silent.TryGetValue(node, out var seen) ? GetUtcNow() - seen.Since : TimeSpan.Zero;

    DataNode Host(string? name) => Nodes.Single(node => node.Name == name);

    bool IsUp(string? node) => Host(node).IsUp;
}
