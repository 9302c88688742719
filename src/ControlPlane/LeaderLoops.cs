using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.ControlPlane.Controllers;
using Orchestrator.ControlPlane.Metrics;
using Orchestrator.ControlPlane.Nodes;
using Orchestrator.ControlPlane.Scheduling;
using Orchestrator.Model.Outcomes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Leading;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane;

/// <summary>Everything that decides for the cluster, run on the one server that leads, for as long as it leads.</summary>
sealed partial class LeaderLoops(
    ClusterStore store, RequestPipeline pipeline, ControllerLoop controllers, EventLoop events, SchedulingLoop scheduling, AutoscalingLoop autoscaling, RotationLoop rotation, ReclaimLoop reclaim, IEnumerable<ILeaderLoop> ofModules, NodeMonitor monitor,
    IEnumerable<ILeaderTask> tasks, ControlPlaneOptions options, TimeProvider clock, ILogger<LeaderLoops> log)
    : BackgroundService
{
    /// <summary>The pause after a loop has failed: what failed may fail again.</summary>
    static readonly TimeSpan AfterFailure = TimeSpan.FromSeconds(1);

    /// <summary>The next leader reports these.</summary>
    static readonly string[] LeaderChecks =
    [
        DependencyChecks.Reconcile, DependencyChecks.LeaderLoop, DependencyChecks.RegistryCollection,
        DependencyChecks.VolumeOperations, DependencyChecks.ApiService,
    ];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                var claim = await store.ClaimLeadershipAsync(stoppingToken);
                Gained(claim.Epoch);
                await LeadAsync(claim, stoppingToken);
                foreach (var check in LeaderChecks) options.Outcomes.Forget(check);
                Lost(claim.Epoch);
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
        }
    }

    async Task LeadAsync(LeaderClaim claim, CancellationToken stopping)
    {
        using var leading = CancellationTokenSource.CreateLinkedTokenSource(claim.Lost, stopping);
        var writer = new LeaderWriter(pipeline, claim);
        Func<LeaderWriter, CancellationToken, Task>[] loops =
            [(_, token) => events.RunAsync(token), PrepareAsync, controllers.RunAsync, scheduling.RunAsync, autoscaling.RunAsync, rotation.RunAsync, reclaim.RunAsync, monitor.RunAsync];
        var fence = new Fence { LeaderEpoch = claim.Epoch };
        await Task.WhenAll([
            .. loops.Select(loop => KeepAsync(token => loop(writer, token), loop.Method.DeclaringType, leading.Token)),
            .. ofModules.Select(loop => KeepAsync(token => loop.RunAsync(writer, token), loop.GetType(), leading.Token)),
            .. tasks.Select(task => KeepAsync(token => task.RunAsync(fence, token), task.GetType(), leading.Token)),
        ]);
    }

    /// <summary>Runs a loop until the leadership is over. One that fails begins anew, and the others go on meanwhile.</summary>
    async Task KeepAsync(Func<CancellationToken, Task> loop, Type? owner, CancellationToken leading)
    {
        while (!leading.IsCancellationRequested)
        {
            try
            {
                await loop(leading);
                return;
            }
            catch (Exception failure)
            {
                if (leading.IsCancellationRequested) return;
                LoopFailed(failure, owner?.Name);
                if (failure is not StoreUnavailableException) // a lost quorum has its own alert
                    options.Outcomes.For(DependencyChecks.LeaderLoop, $"{owner?.Name}", retention: TimeSpan.FromMinutes(1)).Failed(ErrorText.Of(failure));
                await Task.Delay(AfterFailure, clock, leading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>What every cluster has from its first minute.</summary>
    async Task PrepareAsync(LeaderWriter writer, CancellationToken token)
    {
        while (true)
        {
            var state = store.Current;
            var missing = BuiltInObjects.Missing(state, new Ids(Random.Shared.Next()), options.Ipv6);
            if (!missing.IsEmpty && await writer.WriteAsync(missing.Operations, "bootstrap", token) is not Applied) await Task.Delay(AfterFailure, clock, token);
            else await store.ChangeAsync(state.Revision, BuiltInObjects.Concerns, token);
        }
    }

    [LoggerMessage(EventIds.LeadershipGained, LogLevel.Information, "This server is the leader from revision {Epoch}")]
    partial void Gained(long epoch);

    [LoggerMessage(EventIds.LeadershipLost, LogLevel.Information, "This server lost the leadership it held since revision {Epoch}")]
    partial void Lost(long epoch);

    [LoggerMessage(EventIds.LeaderLoopFailed, LogLevel.Error, "{Loop} failed; restarting it")]
    partial void LoopFailed(Exception failure, string? loop);
}
