using Microsoft.Extensions.DependencyInjection;

namespace Orchestrator.ApiServer;

/// <summary>Registers what serves CustomResourceDefinitions.</summary>
static class CustomResourceHosting
{
    public static IServiceCollection AddCustomResources(this IServiceCollection services) => services;
}
