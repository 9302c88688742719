using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.DynamicAdmission;
using Orchestrator.ApiServer.Webhooks;

namespace Orchestrator.ApiServer;

/// <summary>Registers admission webhooks and policies.</summary>
static class DynamicAdmissionHosting
{
    public static IServiceCollection AddDynamicAdmission(this IServiceCollection services) =>
        services
            .AddSingleton<WebhookClient>()
            .AddSingleton<AdmissionWebhooks>()
            .AddSingleton<DynamicAdmissionChain>()
            .AddSingleton<IAdmissionPlugin, ConfigurationPlugin>();
}
