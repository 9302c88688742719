using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Certificates;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Certificates;

/// <summary>Injects CA bundles, keeps the Certificates of routes, and writes the status of Certificates and issuers.</summary>
sealed class CertificateController(
    ClusterStore store,
    RequestPipeline pipeline,
    IClusterTrust trust,
    TimeProvider clock
) : ReconcileTask(CertificateWriter.Author, store, pipeline, clock)
{
    /// <summary>A certificate expires without any change.</summary>
    protected override TimeSpan Interval => TimeSpan.FromMinutes(1);

    protected override bool Concerns(Change change) =>
        CertManagerApi.Concerns(change)
        || change.Key.Kind == Gateway.KindName
        || CaInjection.Targets.Contains(change.Key.Kind)
        || change.Key == IClusterTrust.Key;

    // Bundles go first, so that a webhook can be called once its Certificate is Ready.
    protected override IEnumerable<Operation> Decide(ClusterState state, Ids ids)
    {
        var generated = RouteCertificateShim.Reconcile(state, ids).ToList();
        var changed = generated.Select(each => (each as Update)?.Resource.Key ?? (each as Delete)?.Key).ToHashSet();
        return
        [
            .. CaInjection.Updates(state, () => trust.RootsPem),
            .. CertificateStatus.Updates(state, Now).Where(each => !changed.Contains(each.Resource.Key)),
            .. generated,
        ];
    }
}
