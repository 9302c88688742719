using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Certificates;
using Orchestrator.Reconcile.Routes;

namespace Orchestrator.Reconcile;

sealed class CertificatesLogic : ILogicModule
{
    public IEnumerable<SiteCertificate> SharedCertificates(ClusterState state, Ingress ingress) =>
        PreviewWildcard.Of(state, ingress);
}
