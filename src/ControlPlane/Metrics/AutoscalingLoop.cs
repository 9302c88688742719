using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Aggregation;
using Orchestrator.Model.Autoscaling;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Autoscaling;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Leading;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Metrics;

/// <summary>Looks at every autoscaler while this server leads, as often as metrics come in.</summary>
sealed partial class AutoscalingLoop(
    ClusterStore store, ClusterMetrics metrics, MetricsApiClient apis, TimeProvider clock, ILogger<AutoscalingLoop> log)
{
    static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    public async Task RunAsync(LeaderWriter writer, CancellationToken token)
    {
        Dictionary<string, AutoscalerMemory> memories = new(StringComparer.Ordinal);
        using var timer = new PeriodicTimer(Period, clock);
        while (await timer.WaitForNextTickAsync(token))
        {
            var all = store.Current.All<HorizontalPodAutoscaler>(HorizontalPodAutoscaler.KindName).ToList();
            foreach (var gone in memories.Keys.Except(all.Select(UidOf)).ToList()) memories.Remove(gone);
            if (all.Count == 0) continue;
            var state = store.Current;
            var queried = await apis.QueryAsync(state, all.SelectMany(each => MetricQuery.All(state, each)), token);
            var usage = UsageReading.Of(await metrics.GatherAsync(token), store.Current) with { Queried = queried };
            foreach (var autoscaler in all)
                memories[UidOf(autoscaler)] = await LookAsync(autoscaler.Key, usage, memories.GetValueOrDefault(UidOf(autoscaler)) ?? AutoscalerMemory.Empty, writer, token);
        }
    }

    async Task<AutoscalerMemory> LookAsync(ResourceKey key, Usage usage, AutoscalerMemory memory, LeaderWriter writer, CancellationToken token)
    {
        var state = store.Current;
        if (state.Find(key) is not HorizontalPodAutoscaler autoscaler) return memory;
        try
        {
            var (plan, remembered) = Autoscaler.Decide(state, autoscaler, usage, memory, clock.GetUtcNow());
            if (plan.IsEmpty) return remembered;
            // What somebody changed meanwhile is looked at in the next round, as if this one had not been.
            if (await writer.WriteAsync(plan.Operations, "Autoscaler", token) is not Applied) return memory;
            if (plan.Because.Length > 0) Scaled(plan.Because);
            return remembered;
        }
        catch (StoreUnavailableException)
        {
            return memory;
        }
        catch (Exception bug) when (bug is not OperationCanceledException)
        {
            Failed(bug, key); // the others are looked at all the same
            return memory;
        }
    }

    static string UidOf(HorizontalPodAutoscaler autoscaler) => autoscaler.Metadata.Uid!; // stored ones have one

    [LoggerMessage(EventIds.ControllerFailed, LogLevel.Error, "Failed to reconcile {Autoscaler}; will retry")]
    partial void Failed(Exception bug, ResourceKey autoscaler);

    [LoggerMessage(EventIds.Scaled, LogLevel.Information, "{Because}")]
    partial void Scaled(string because);
}
