using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Aggregation;
using Orchestrator.ApiServer.DynamicAdmission;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.PodSecurity;
using Orchestrator.ApiServer.Rest;
using Orchestrator.ApiServer.Webhooks;

namespace Orchestrator.ApiServer;

/// <summary>Registers admission webhooks, policies and the proxy of APIServices.</summary>
static class DynamicAdmissionHosting
{
    public static IServiceCollection AddDynamicAdmission(this IServiceCollection services) =>
        services
            .AddSingleton<WebhookClient>()
            .AddSingleton<AdmissionWebhooks>()
            .AddSingleton<DynamicAdmissionChain>()
            .AddSingleton<IAdmissionPlugin, PodSecurityAdmission>()
            .AddSingleton<IAdmissionPlugin, NodeSourcePlugin>()
            .AddSingleton<IAdmissionPlugin, SharedNetworkPlugin>()
            .AddSingleton<IAdmissionPlugin, PolicyLimitPlugin>()
            .AddSingleton<IAdmissionPlugin, PodRuntimePlugin>()
            .AddSingleton<IAdmissionPlugin, ExternalStoragePlugin>()
            .AddSingleton<IAdmissionPlugin, ConfigurationPlugin>()
            .AddSingleton<IAdmissionPlugin, ApiServicePlugin>()
            .AddSingleton<ExtensionServers>()
            .AddSingleton<MergedDiscovery>()
            .AddSingleton<MetricsApiClient>()
            .AddSingleton<IApiProxy, ApiServiceProxy>()
            .AddSingleton<ILeaderTask, FrontProxyPublisher>()
            .AddSingleton<ILeaderTask, ApiServiceAvailability>();
}
