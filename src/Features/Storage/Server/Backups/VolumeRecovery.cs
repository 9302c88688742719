using Microsoft.Extensions.Logging;
using Orchestrator.Contracts.Time;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.Volumes.Backups;

/// <summary>Carries out a <see cref="RecoveryPlan"/>.</summary>
sealed partial class VolumeRecovery(VolumeCluster cluster, ILogger log)
{
    /// <returns>Null if no recovery is under way.</returns>
    public async Task<Recovery?> StepAsync(CancellationToken token)
    {
        if (Recovery.Of(cluster.Current()) is not { } before)
            return null;
        var state = cluster.Current();
        RecoveryPlan plan = new(state, cluster.Clock.GetUtcNow(), new Ids(Random.Shared.Next()), cluster.Clock.Rebase);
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

    [LoggerMessage(7604, LogLevel.Information, "The cluster is {Activity}")]
    private static partial void Progress(ILogger log, string activity);
}
