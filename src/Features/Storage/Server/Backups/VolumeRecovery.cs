using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Time;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.Volumes.Backups;

/// <summary>Carries out a <see cref="RecoveryPlan"/>.</summary>
sealed partial class VolumeRecovery(VolumeCluster cluster, ILogger log)
{
    static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(30);

    /// <returns>Null if no recovery is under way.</returns>
    public async Task<Recovery?> StepAsync(CancellationToken token)
    {
        if (Recovery.Of(cluster.Current()) is not { } before)
            return null;
        var probed = await ProbeAsync(cluster.Current(), token);
        var state = cluster.Current();
        RecoveryPlan plan = new(
            state,
            probed,
            cluster.Clock.GetUtcNow(),
            new Ids(Random.Shared.Next()),
            cluster.Clock.Rebase
        );
        if (plan.Decide(before) is not { } next)
        {
            if (await cluster.WriteAsync([new Delete(JsonRecords.KeyOf(Recovery.Name))], token) is not Applied)
                return before;
            Progress(log, "restored");
            return null;
        }

        foreach (var transaction in plan.Transactions)
            await cluster.WriteAsync(transaction, token); // after a conflict the next step decides again
        if (next.Activity != before.Activity)
            Progress(log, next.Activity ?? "not fully restored; see `orch status`");
        if (!JsonRecords.Of(Recovery.Name, next).SameSpecAs(JsonRecords.Of(Recovery.Name, before)))
            await cluster.WriteAsync([state.Put(Recovery.Name, next)], token);
        return next;
    }

    // A 0.2 agent reports no inventory.
    async Task<Dictionary<string, bool>> ProbeAsync(ClusterState state, CancellationToken token)
    {
        Dictionary<string, bool> probed = [];
        foreach (var pending in state.ReadAll<PendingVolume>(PendingVolume.Prefix))
        {
            if (
                (state.Find(pending.ClaimKey()) as PersistentVolumeClaim)?.NodeName() is not { } node
                || !RecoveryPlan.IsBack(state, node)
                || RestoreEpoch.HasReported(state, node)
            )
                continue;
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
            limit.CancelAfter(ProbeTimeout);
            try
            {
                await cluster.Nodes.AskAsync(
                    node,
                    new() { Confirm = new(), Volumes = { new NodeVolume { Name = pending.Volume } } },
                    limit.Token
                );
                probed[pending.Volume] = true;
            }
            catch (RpcException failure) when (failure.IsRejection())
            {
                probed[pending.Volume] = false;
            }
            catch (Exception failure)
                when (failure is RpcException or IOException or OperationCanceledException
                    && !token.IsCancellationRequested
                )
            {
                // Unknown: the plan waits for the node.
            }
        }

        return probed;
    }

    [LoggerMessage(7604, LogLevel.Information, "The cluster is {Activity}")]
    private static partial void Progress(ILogger log, string activity);
}
