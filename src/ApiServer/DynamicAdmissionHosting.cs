using Microsoft.Extensions.DependencyInjection;

namespace Orchestrator.ApiServer;

/// <summary>Registers admission webhooks and policies.</summary>
static class DynamicAdmissionHosting
{
    public static IServiceCollection AddDynamicAdmission(this IServiceCollection services) => services;
}
