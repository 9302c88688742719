using Grpc.Core;
using Orchestrator.Contracts;
using Orchestrator.Model.Storage.Operations;
using Orchestrator.Reconcile.Volumes.Replication;
using Phase = Orchestrator.Model.Storage.Operations.VolumeOperationPhase;

namespace Orchestrator.Volumes.Replication;

/// <summary>One attempt at a move to the standby, up to the switch.</summary>
sealed class PromotionSteps(OperationRun run, VolumeMove move, PromotionPlan plan)
{
    /// <summary>The pods are down for the last round, which takes a fraction of this lag.</summary>
    static readonly TimeSpan CloseEnough = TimeSpan.FromSeconds(10);

    /// <summary>For a standby that fails, and for the last round of a promotion that may lose writes.</summary>
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    readonly VolumeCluster _cluster = run.Cluster;
    readonly SwitchSteps _switch = new(run);
    readonly DateTimeOffset? _oldestAllowed = move.Spec.Promote?.DataTime;

    string[] BothNodes => [plan.Group.Node, plan.Standby.Node];

    public async Task RunAsync(CancellationToken token)
    {
        await run.CommitAsync(plan.Started, token);
        await (
            _oldestAllowed is null
                ? run.WhileReadyAsync(BothNodes, SwitchOverAsync, token)
                : run.WhileReadyAsync([plan.Standby.Node], FailOverAsync, token)
        );
        await _switch.SwitchAsync(token);
    }

    async Task SwitchOverAsync(CancellationToken token)
    {
        do await CatchUpAsync(token);
        while (await _switch.WaitForBudgetsAsync(token));
        // The wait may have been long, so the pods' room is checked again.
        PromotionPlan.Of(_cluster.Current(), move.ClaimKey(), move.Spec with { Node = null, Promote = new() });
        await StopAsync(token);
        await PromoteAsync(await LastRoundAsync(token), token);
    }

    async Task FailOverAsync(CancellationToken token)
    {
        await StopAsync(token);
        var last = await TryLastRoundAsync(token);
        var time = await PromoteAsync(last ?? _oldestAllowed ?? default, token);
        if (last is null)
            await run.CommitAsync(status => status with { DataTime = time }, token);
    }

    async Task CatchUpAsync(CancellationToken token)
    {
        var (progress, started) = (_cluster.Replication.Of(plan.Standby), _cluster.Clock.GetTimestamp());
        while (true)
        {
            var waited = _cluster.Clock.GetElapsedTime(started);
            if (
                progress.Health.IsWritable
                || ReplicaGroup.Of(_cluster.Current(), move.ClaimKey())?.Target?.Id != plan.Standby.Id
            )
                throw new IOException("the standby is being replaced");
            if (progress is { Failure: null, Data: var (_, lag) } && (lag <= CloseEnough || lag <= waited))
                return;
            if (progress.Failure is var (error, duration) && duration >= Patience && waited >= Patience)
                throw new VolumeOperationException($"the standby does not catch up: {error}");
            await Task.Delay(PollInterval, _cluster.Clock, token);
        }
    }

    async Task StopAsync(CancellationToken token)
    {
        await _switch.StopPodsAsync(move.Spec.Force, token);
        await run.CommitAsync(status => status with { Phase = Phase.Finalizing }, token);
    }

    async Task<DateTimeOffset> LastRoundAsync(CancellationToken token)
    {
        await using ReplicaLink link = new(_cluster, plan.Group, plan.Standby);
        await link.OpenStandbyAsync(token);
        await link.OpenPrimaryAsync(token);
        var time = await link.RoundAsync(isFinal: true, token);
        await link.FinishAsync(token);
        return time;
    }

    /// <returns>Null if the primary's last writes can't be had.</returns>
    async Task<DateTimeOffset?> TryLastRoundAsync(CancellationToken token)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(Patience);
        DateTimeOffset? time = null;
        if (!OperationRun.IsReady(_cluster.Current(), plan.Group.Node))
            return null;
        try
        {
            await run.WhileReadyAsync(BothNodes, async ready => time = await LastRoundAsync(ready), limit.Token);
        }
        catch (Exception failure)
            when (failure is RpcException or IOException or OperationCanceledException && !token.IsCancellationRequested
            )
        {
            var warning = $"the last writes were not copied: {failure.Reason()}";
            await run.CommitAsync(status => status with { Warning = warning }, token);
        }

        return time;
    }

    async Task<DateTimeOffset> PromoteAsync(DateTimeOffset oldest, CancellationToken token)
    {
        VolumeCall call = new()
        {
            Promote = new() { MinUnixMilliseconds = oldest.ToUnixTimeMilliseconds() },
            Volumes = { ReplicaLink.VolumesOf(_cluster.Current(), plan.Group, plan.Standby) },
        };
        var report = await _cluster.Nodes.AskAsync(plan.Standby.Node, call, token);
        return DateTimeOffset.FromUnixTimeMilliseconds(report.DataUnixMilliseconds);
    }
}
