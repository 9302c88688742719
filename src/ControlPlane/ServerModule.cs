using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane;

/// <summary>What a feature adds to a server. <c>Features/ServerModules.cs</c> lists the entries.</summary>
abstract class ServerModule
{
    /// <summary>Its controllers are services of the type <c>ILeaderTask</c>, and its admission rules of <c>IAdmissionPlugin</c>.</summary>
    public abstract void AddServices(IServiceCollection services);

    /// <summary>Adds its middleware, which runs before the Kubernetes API, and returns its gRPC services.</summary>
    public virtual IEnumerable<IEndpointConventionBuilder> Map(WebApplication app) => [];

    /// <summary>Who may call one of its gRPC methods. A method without a rule can't be called.</summary>
    public virtual GrpcRule? RuleFor(string service, string method) => null;

    /// <summary>A node's pods as its agent gets them.</summary>
    /// <param name="watched">Takes the objects whose changes alter the result.</param>
    public virtual List<Pod> Guard(ClusterState state, List<Pod> pods, ISet<ResourceKey> watched) => pods;
}
