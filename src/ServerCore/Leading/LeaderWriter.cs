using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Store;

namespace Orchestrator.ServerCore.Leading;

/// <summary>Writes for the leader's loops: every command carries the epoch, so that what a replaced leader writes is refused.</summary>
sealed class LeaderWriter(RequestPipeline pipeline, LeaderClaim claim)
{
    public Task<ApplyResult> WriteAsync(IReadOnlyList<Operation> operations, string author, CancellationToken token) =>
        pipeline.WriteAsync(author, new Fence { LeaderEpoch = claim.Epoch }, operations, token);

    /// <inheritdoc cref="RequestPipeline.AdmitPlannedAsync"/>
    public Task<(Resource Admitted, string? Rejection)> AdmitAsync(string account, Resource planned, bool dryRun, CancellationToken token) =>
        pipeline.AdmitPlannedAsync(account, planned, dryRun, token);
}
