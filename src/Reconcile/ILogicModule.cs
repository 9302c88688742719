using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Routes;

namespace Orchestrator.Reconcile;

/// <summary>What a feature adds to the core's decisions. <c>Features/LogicModules.cs</c> lists the entries.</summary>
interface ILogicModule
{
    /// <summary>Certificates of other namespaces that serve an Ingress in place of its own.</summary>
    IEnumerable<SiteCertificate> SharedCertificates(ClusterState state, Ingress ingress);
}
