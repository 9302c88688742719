using Orchestrator.Contracts;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Scheduling;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.Reconcile.Volumes.Moves;
using Orchestrator.Reconcile.Volumes.Replication;
using Phase = Orchestrator.Model.Storage.Operations.VolumeOperationPhase;

namespace Orchestrator.Volumes;

/// <summary>What a move and a restore share: stop the pods, switch the claims, and have the target confirm.</summary>
sealed class SwitchSteps(OperationRun run)
{
    /// <summary>The scheduler may place a pod by a decision from before the hold. One that keeps coming is pinned.</summary>
    const int MaxDeletions = 3;

    static readonly TimeSpan Recheck = TimeSpan.FromSeconds(1);

    long? _stopped;

    /// <summary>Names the old volumes, which still have their files; null if there are none.</summary>
    public static string? KeptVolumes(VolumeOperationStatus status) =>
        status.Volumes.Select(each => each.From).OfType<string>().ToList() is [_, ..] old
            ? $"the earlier data is kept in volume {string.Join(", ", old)}"
            : null;

    /// <summary>Waits until the disruption budgets let the pods stop.</summary>
    /// <returns>Whether it had to wait.</returns>
    public async Task<bool> WaitForBudgetsAsync(CancellationToken token)
    {
        var hasWaited = false;
        for (var state = run.Cluster.Current(); !BudgetsAllow(state); state = run.Cluster.Current())
        {
            hasWaited = true;
            await WaitAsync(state, "waiting for a PodDisruptionBudget to allow the pods to stop", token);
        }

        return hasWaited;
    }

    /// <summary>Holds the volumes and deletes their pods, with their usual grace period.</summary>
    public async Task StopPodsAsync(bool force, CancellationToken token)
    {
        _stopped =
            VolumeSwitch.Writers(run.Cluster.Current(), run.Operation).Count > 0
                ? run.Cluster.Clock.GetTimestamp()
                : null;
        for (var deletions = 0; ; )
        {
            var state = run.Cluster.Current();
            var writers = VolumeSwitch.Writers(state, run.Operation);
            var alive = writers.FirstOrDefault(pod => !pod.IsBeingDeleted());
            if (deletions > 0 && writers.Count == 0)
                return;
            if (deletions > 0 && alive is null)
                await WaitAsync(state, WhyWaiting(state, writers), token);
            else if (deletions++ == MaxDeletions)
                throw new VolumeOperationException(
                    $"pod {alive?.Name} keeps being created on node {alive?.Spec.NodeName}"
                );
            else
                await run.CommitAsync(
                    status => status with { Phase = Phase.Stopping, Message = null },
                    token,
                    (now, operation) => Stop(now, operation, force)
                );
        }
    }

    public Task SwitchAsync(CancellationToken token) =>
        run.CommitAsync(
            status =>
                status with
                {
                    Phase = Phase.Switched,
                    Message = null,
                    PauseMilliseconds = _stopped is { } since
                        ? (long)run.Cluster.Clock.GetElapsedTime(since).TotalMilliseconds
                        : null,
                },
            token,
            (state, operation) =>
                (
                    VolumeSwitch.Obstacle(state, operation)
                    ?? VolumeSwitch
                        .Writers(state, operation)
                        .Select(pod => $"pod {pod.Name} was created on the old node")
                        .FirstOrDefault()
                )
                    is { } obstacle
                    ? throw new VolumeOperationException(obstacle)
                    : VolumeSwitch.Switch(state, operation)
        );

    /// <summary>Only then are the old copies of a move deleted. Those of a restore stay.</summary>
    public async Task ConfirmAsync(CancellationToken token)
    {
        var status = run.Operation.Status;
        if (status.Node is not { } node || run.Cluster.Current().Find<Node>(Node.KindName, "", node) is null)
            throw new VolumeOperationException($"node {status.Node} was removed");
        VolumeCall confirm = new()
        {
            Confirm = new(),
            Volumes = { status.Volumes.Select(each => new NodeVolume { Name = each.To }) },
        };
        await run.WhileReadyAsync([node], ready => run.Cluster.Nodes.AskAsync(node, confirm, ready), token);
        await run.FinishAsync(
            done =>
                run.Operation is VolumeRestore
                    ? done with
                    {
                        Message = EarlierData(run.Cluster.Current(), done),
                    }
                    : done,
            token,
            (state, operation) =>
                operation is VolumeMove move
                    ?
                    [
                        .. VolumeSwitch.DeleteOld(state, move),
                        .. StandbySet.AfterSwitch(state, move, () => $"{Guid.NewGuid()}"),
                    ]
                    : []
        );
    }

    static string? EarlierData(ClusterState state, VolumeOperationStatus status) =>
        status.SourceNode is { } node && state.Find<Node>(Node.KindName, "", node) is null
            ? $"what was written after that snapshot was only on node {node}, which has been removed"
            : KeptVolumes(status);

    internal static IEnumerable<Operation> Stop(ClusterState state, IVolumeOperation operation, bool force)
    {
        var alive = VolumeSwitch.Writers(state, operation).Where(pod => !pod.IsBeingDeleted()).ToList();
        if (
            (VolumeSwitch.Obstacle(state, operation) ?? VolumeTargets.WhyNotRestartable(state, alive, force)) is
            { } problem
        )
            throw new VolumeOperationException(problem);
        if (
            operation is VolumeMove
            && !operation.MayLoseWrites()
            && operation.Status.Phase != Phase.Stopping
            && !Budgets.Of(state).Allow(alive)
        )
            throw new IOException("another eviction has used the disruption budget");
        // The user's word holds only while the node stays away.
        var host = state.Find<Node>(Node.KindName, "", operation.Status.SourceNode ?? "");
        if (operation is VolumeMove { Spec.Promote.MachineIsOff: true } && (host is null || NodeHealth.IsSilent(host)))
            return
            [
                .. VolumeSwitch.Hold(state, operation),
                .. host is null ? [] : (Operation[])[new Expect(host.Key, host.Metadata.Revision())],
                .. VolumeSwitch
                    .Writers(state, operation)
                    .Select(pod => new Delete(pod.Key, pod.Metadata.Uid, GraceSeconds: 0)),
            ];
        return [.. VolumeSwitch.Hold(state, operation), .. alive.Select(pod => new Delete(pod.Key, pod.Metadata.Uid))];
    }

    bool BudgetsAllow(ClusterState state) =>
        Budgets.Of(state).Allow([.. VolumeSwitch.Writers(state, run.Operation).Where(pod => !pod.IsBeingDeleted())]);

    static string? WhyWaiting(ClusterState state, IReadOnlyList<Pod> pods) =>
        pods.FirstOrDefault(pod => state.Find<Node>(Node.KindName, "", pod.Spec.NodeName ?? "")?.IsReady() != true)
            is not { } lost
            ? null
        : state.Find<Node>(Node.KindName, "", lost.Spec.NodeName ?? "") is null
            ? $"waiting for the grace period of pod {lost.Name}, whose node has been removed"
        : lost.Status.MovableVolumes && Fencing.RunsAtMostOnce(lost) ? $"waiting for the fence of pod {lost.Name}"
        : $"pod {lost.Name} may still run on node {lost.Spec.NodeName}, which is not ready; "
            + $"if that machine is off, run `orch node rm {lost.Spec.NodeName}`, which gives up the volumes there";

    async Task WaitAsync(ClusterState state, string? why, CancellationToken token)
    {
        if (run.Operation.Status.Message != why)
            await run.CommitAsync(status => status with { Message = why }, token);
        var @namespace = run.Operation.Key.Namespace;
        await run.Cluster.ChangeAsync(state.Revision, change => change.Key.Namespace == @namespace, Recheck, token);
    }
}
