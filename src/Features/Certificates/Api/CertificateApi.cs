using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Pipeline;

namespace Orchestrator.ApiServer.Certificates;

/// <summary>The part of the module that needs only an API server.</summary>
public static class CertificateApi
{
    public static IServiceCollection AddCertificateApi(this IServiceCollection services) =>
        services
            .AddSingleton<IAdmissionPlugin, CertificateAdmission>()
            .AddSingleton<ILeaderTask, CertificateController>()
            .AddSingleton<ILeaderTask>(each => ActivatorUtilities.CreateInstance<SigningTask>(each, false))
            .AddSingleton<ILeaderTask>(each => ActivatorUtilities.CreateInstance<SigningTask>(each, true));
}
