using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiServer;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Controllers;
using Orchestrator.ControlPlane.Metrics;
using Orchestrator.ControlPlane.Network;
using Orchestrator.ControlPlane.Nodes;
using Orchestrator.ControlPlane.Nodes.Silo;
using Orchestrator.ControlPlane.Scheduling;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane;

/// <summary>Puts a server of the control plane into a host: everything around a store that is open already.</summary>
public static class ControlPlaneHosting
{
    /// <summary>The largest message that is taken, in bytes: a full transaction and some room.</summary>
    const int MaxMessageBytes = 16 << 20;

    public static IServiceCollection AddControlPlane(
        this IServiceCollection services, ClusterStore store, PeerClients peers, Gate gate, KnownServers servers, ControlPlaneOptions options, SiloEndpoint silo)
    {
        services.AddGrpc(grpc => grpc.MaxReceiveMessageSize = MaxMessageBytes);
        services
            .AddSingleton(store)
            .AddSingleton(peers)
            .AddSingleton(gate)
            .AddSingleton(servers)
            .AddSingleton(gate.Credentials)
            .AddHostedService<GateWatch>()
            .AddHostedService<AdminFile>()
            .AddSingleton<FailedTries>()
            .AddSingleton<ClusterAuthority>()
            .AddHostedService(static provider => provider.GetRequiredService<ClusterAuthority>())
            .AddSingleton(options)
            .AddSingleton(silo)
            .AddSingleton<SiloHost>()
            .AddHostedService(static provider => provider.GetRequiredService<SiloHost>())
            .AddSingleton<ISessionDirectory>(static provider => provider.GetRequiredService<SiloHost>())
            .AddSingleton<WakingTime>()
            .AddSingleton<NodeLeases>()
            .AddHostedService<LeaseReporter>()
            .AddSingleton<NodeSessions>()
            .AddSingleton<MajorityContact>()
            .AddSingleton<NodeCalls>()
            .AddSingleton<SharedPeers>()
            .AddSingleton<ServerPeerService>() // or it would be created again for each call
            .AddApiServer(new ApiServerOptions(options.ServerName, options.Version, options.Ipv6))
            .AddSingleton<IAuthenticator, CertificateAuthenticator>()
            .AddSingleton<IClusterTrust, ClusterTrust>()
            .AddSingleton<GrpcAuthorization>()
            .AddSingleton<ILeaderTask, CertificateSigner>()
            .AddSingleton<ILeaderTask, UserHomeMigration>()
            .AddSingleton<ILeaderTask, ApiEndpoints>()
            .AddSingleton<ILeaderTask, DnsEndpoints>()
            .AddSingleton<ILeaderTask, Mesh.MemberCleanup>()
            .AddHostedService<LoopbackRelay>()
            .AddSingleton<INodeMembership, NodeMembership>()
            .AddSingleton<INodeGateway>(static provider => provider.GetRequiredService<NodeCalls>())
            .AddSingleton<ClusterOutcomes>()
            .AddSingleton<ILeaderTask, RolloutMonitorTask>()
            .AddSingleton<ILeaderTask, RevisionKeyTask>()
            .AddSingleton<IClusterMetrics>(static provider => provider.GetRequiredService<ClusterMetrics>())
            .AddSingleton<HeardMetrics>()
            .AddSingleton(options.Outcomes)
            .AddSingleton<ClusterMetrics>()
            .AddSingleton<Followers>()
            .AddSingleton<NetworkFeed>()
            .AddSingleton<Spread>()
            .AddSingleton<Withdrawal>()
            .AddSingleton<NodeMonitor>()
            .AddSingleton<ControllerLoop>()
            .AddSingleton<EventLoop>()
            .AddSingleton<SchedulingLoop>()
            .AddSingleton<AutoscalingLoop>()
            .AddSingleton<RotationLoop>()
            .AddSingleton<ReclaimLoop>()
            .AddHostedService<LeaderLoops>()
            .AddSingleton<ServerProbes>()
            .AddSingleton<ILeaderTask, FullDiskStepDown>();
        foreach (var module in ServerModules.All) module.AddServices(services);
        return services
            .AddHostedService<HistoryBackfill>()
            .AddHostedService<MemoryGuard>()
            .AddHostedService<ServerRegistration>()
            .AddHostedService<EncryptionLoop>();
    }

    public static void MapControlPlane(this WebApplication endpoints)
    {
        var authorization = endpoints.Services.GetRequiredService<GrpcAuthorization>();
        IEndpointConventionBuilder[] services =
        [
            .. ServerModules.All.SelectMany(module => module.Map(endpoints)),
            endpoints.MapGrpcService<ClusterService>(),
            endpoints.MapGrpcService<PlannerService>(),
            endpoints.MapGrpcService<AccessService>(),
            endpoints.MapGrpcService<MaintenanceService>(),
            endpoints.MapGrpcService<NodesService>(),
            endpoints.MapGrpcService<NetworkMembersService>(),
            endpoints.MapGrpcService<RoutesService>(),
            endpoints.MapGrpcService<ServerPeerService>().DisableHttpMetrics(), // counted by the server that was asked first
            endpoints.MapGrpcService<CertificatesService>(),
            endpoints.MapGrpcService<JoiningService>(),
        ];
        endpoints.UseKubernetesApi();
        foreach (var calls in services)
        {
            calls.BreakOffWhenStopping(endpoints.Services);
            calls.Add(endpoint => authorization.Protect(endpoint, RuleFor));
        }
    }

    internal static GrpcRule? RuleFor(string service, string method) =>
        GrpcRules.For(service, method) ?? ServerModules.All.Select(module => module.RuleFor(service, method)).FirstOrDefault(rule => rule is not null);
}
