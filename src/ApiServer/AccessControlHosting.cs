using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Authentication;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Rbac;
using Orchestrator.ApiServer.Rest;
using Orchestrator.ApiServer.ServiceAccounts;
using Orchestrator.ApiServer.SigningRequests;

namespace Orchestrator.ApiServer;

/// <summary>Registers authentication, RBAC and service accounts.</summary>
static class AccessControlHosting
{
    public static IServiceCollection AddAccessControl(this IServiceCollection services) =>
        services
            .AddSingleton<RequestAuthentication>()
            .AddSingleton<ServiceAccountTokens>()
            .AddSingleton<IRestHandler, ReviewHandler>()
            .AddSingleton<IRestHandler, TokenRequestHandler>()
            .AddSingleton<IApiProxy, IssuerDiscovery>()
            .AddSingleton<IAdmissionPlugin, RbacAdmission>()
            .AddSingleton<IAdmissionPlugin, AccountAdmission>()
            .AddSingleton<IAdmissionPlugin, ExternalIpPlugin>()
            .AddSingleton<IAdmissionPlugin, NamespaceGrantPlugin>()
            .AddSingleton<IAdmissionPlugin, PodSecurity.IsolationPlugin>()
            .AddSingleton<OpenStreams>()
            .AddHostedService(provider => provider.GetRequiredService<OpenStreams>())
            .Configure<KestrelServerOptions>(kestrel =>
                kestrel.Limits.Http2.MaxRequestHeaderFieldSize = kestrel.Limits.MaxRequestHeadersTotalSize =
                    RequestAuthentication.MaxHeaderBytes
            )
            .AddSingleton<IAdmissionPlugin, VolumeOperationPlugin>()
            .AddSingleton<IAdmissionPlugin, DataLossPlugin>()
            .AddSingleton<IAdmissionPlugin, DataOwnerPlugin>()
            .AddSingleton<IAdmissionPlugin, SigningRequestAdmission>()
            .AddSingleton<ILeaderTask, DefaultPolicy>()
            .AddSingleton<ILeaderTask, Previews.PreviewExpiry>()
            .AddSingleton<ILeaderTask, Previews.IsolationMigration>()
            .AddSingleton<ILeaderTask, RoleAggregation>()
            .AddSingleton<ILeaderTask, AccountController>();
}
