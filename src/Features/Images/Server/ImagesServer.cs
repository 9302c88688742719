using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ControlPlane.Builds;
using Orchestrator.Registry;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane;

sealed class ImagesServer : ServerModule
{
    public override void AddServices(IServiceCollection services) => services.AddRegistry();

    public override IEnumerable<IEndpointConventionBuilder> Map(WebApplication app)
    {
        app.UseRegistry();
        return [app.MapGrpcService<BuildsService>(), app.MapGrpcService<ImageRegistryService>()];
    }

    public override GrpcRule? RuleFor(string service, string method) =>
        (service, method) switch
        {
            ("Builds", "Build") => GrpcRule.AnyUser,
            ("ImageRegistry", "List" or "Get" or "ReadContent" or "Remove" or "Prune" or "Verify") => GrpcRule.AnyUser,
            ("ImageRegistry", "RevisionImages" or "Copy") => GrpcRule.AnyUser,
            ("ImageRegistry", "CreateToken") => GrpcRule.AnyUser, // it grants nothing that the caller lacks
            _ => null,
        };
}
