using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiServer.Certificates;
using Orchestrator.ControlPlane.Acme;
using Orchestrator.ServerCore.Leading;

namespace Orchestrator.ControlPlane;

sealed class CertificatesServer : ServerModule
{
    public override void AddServices(IServiceCollection services) =>
        services.AddCertificateApi().AddSingleton<SelfCheck>().AddSingleton<ILeaderLoop, CertificateLoop>();
}
