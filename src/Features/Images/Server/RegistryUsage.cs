using Microsoft.Extensions.Hosting;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Model.Outcomes;
using Orchestrator.Store;

namespace Orchestrator.Registry;

/// <summary>Measures the registry against this server's quota, which may differ from the others'.</summary>
sealed class RegistryUsage(
    ClusterStore store,
    BlobFiles files,
    RegistryCollector collector,
    RegistryEviction eviction,
    OutcomeLog outcomes,
    TimeProvider clock
) : BackgroundService
{
    /// <summary>Images also become garbage without a change of the registry, when their workloads go.</summary>
    static readonly TimeSpan Resync = TimeSpan.FromMinutes(5);

    /// <summary>The changes of a push share one measurement.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    int _manifests;

    public void Measure()
    {
        RegistryIndex index = new(store.Current);
        var used = index.UsedBytes();
        if (used > files.QuotaBytes / 2) // garbage blocks no push, but is costly to find
            used = collector
                .Preview(GarbageCollection.Urgent with { HistorySince = eviction.ProtectedSince }, index)
                .UsedBytes();
        var manifests = index.Manifests().Count();
        if (manifests < _manifests) // a rejected push may fit now
            outcomes.Forget(DependencyChecks.RegistryPushes);
        _manifests = manifests;
        outcomes.For(LimitChecks.RegistryQuota).Measured(used, files.QuotaBytes);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            await Task.Delay(Pause, clock, stoppingToken);
            try
            {
                var revision = store.Current.Revision;
                Measure();
                await eviction.KeepHeadroomAsync(stoppingToken);
                await store.ChangeAsync(
                    revision,
                    static change => change.Key == RegistryTransaction.Head,
                    Resync,
                    clock,
                    stoppingToken
                );
            }
            catch (Exception failure) when (failure is not OperationCanceledException) // it must not stop the server
            {
                outcomes
                    .For(DependencyChecks.Measurements, LimitChecks.RegistryQuota, retention: 4 * Pause)
                    .Failed(ErrorText.Of(failure));
            }
        }
    }
}
