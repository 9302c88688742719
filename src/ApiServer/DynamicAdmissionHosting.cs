using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiServer.Webhooks;

namespace Orchestrator.ApiServer;

/// <summary>Registers admission webhooks and policies.</summary>
static class DynamicAdmissionHosting
{
    public static IServiceCollection AddDynamicAdmission(this IServiceCollection services) =>
        services.AddSingleton<WebhookClient>();
}
