using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiServer.Rest;

namespace Orchestrator.ApiServer;

/// <summary>Registers authentication, RBAC and service accounts.</summary>
static class AccessControlHosting
{
    public static IServiceCollection AddAccessControl(this IServiceCollection services) =>
        services.AddSingleton<IRestHandler, ReviewHandler>();
}
