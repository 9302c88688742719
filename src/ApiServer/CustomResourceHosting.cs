using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Conversion;
using Orchestrator.ApiServer.CustomResources;
using Orchestrator.ApiServer.Pipeline;

namespace Orchestrator.ApiServer;

/// <summary>Registers what serves CustomResourceDefinitions, and the built-in kinds of other projects.</summary>
static class CustomResourceHosting
{
    public static IServiceCollection AddCustomResources(this IServiceCollection services) =>
        services
            .AddSingleton<VersionConverter>()
            .AddSingleton<IAdmissionPlugin, CrdAdmission>()
            .AddSingleton<IAdmissionPlugin, CustomObjectAdmission>()
            .AddSingleton<IAdmissionPlugin, BuiltInControllerAdmission>()
            .AddSingleton<ILeaderTask, CrdController>();
}
