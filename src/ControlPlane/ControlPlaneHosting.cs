using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Orchestrator.ApiServer;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.ApiServer.Grpc;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Acme;
using Orchestrator.ControlPlane.Alerts;
using Orchestrator.ControlPlane.Builds;
using Orchestrator.ControlPlane.Controllers;
using Orchestrator.ControlPlane.Metrics;
using Orchestrator.ControlPlane.Network;
using Orchestrator.ControlPlane.Nodes;
using Orchestrator.ControlPlane.Nodes.Silo;
using Orchestrator.ControlPlane.Scheduling;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.ControlPlane.Telemetry;
using Orchestrator.Registry;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;
using Orchestrator.Volumes;
using Orchestrator.Volumes.Backups;
using Orchestrator.Volumes.PartialRestore;
using Orchestrator.Volumes.Replication;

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
        return services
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
            .AddRegistry()
            .AddPartialRestore()
            .AddSingleton<ILeaderTask, InventoryTask>()
            .AddSingleton<ILeaderTask, CertificateSigner>()
            .AddSingleton<ILeaderTask, UserHomeMigration>()
            .AddSingleton<ILeaderTask, ApiEndpoints>()
            .AddSingleton<ILeaderTask, DnsEndpoints>()
            .AddSingleton<ILeaderTask, Mesh.MemberCleanup>()
            .AddSingleton<ReplicationStatus>()
            .AddSingleton<VolumeClusters>()
            .AddSingleton<ILeaderTask, VolumeTask>()
            .AddSingleton<ILeaderTask, ReplicationTask>()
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
            .AddSingleton<CertificateLoop>()
            .AddSingleton<SelfCheck>()
            .AddHostedService<LeaderLoops>()
            .AddSingleton<ServerProbes>()
            .AddSingleton<ClusterChecks>()
            .AddSingleton<IClusterProblems, ClusterChecks>()
            .AddSingleton<AlertEvidence>()
            .AddSingleton<ILeaderTask, AlertTask>()
            .AddSingleton<ILeaderTask, FullDiskStepDown>()
            .AddHostedService<QuorumWatch>()
            .AddSingleton<MetricsStore>()
            .AddSingleton<IncidentStore>()
            .AddSingleton<ExportPosition>()
            .AddSingleton<Downtime>()
            .AddSingleton<TelemetryPeers>()
            .AddSingleton<ClusterLogs>()
            .AddSingleton<ILeaderTask, MetricsExporter>()
            .AddHostedService<TelemetryRecorder>()
            .AddSingleton<StateBackups>()
            .AddSingleton<ILeaderTask, ClusterBackupTask>()
            .AddHostedService<HistoryBackfill>()
            .AddHostedService<MemoryGuard>()
            .AddHostedService<LocalSnapshotLoop>()
            .AddHostedService<ServerRegistration>()
            .AddHostedService<EncryptionLoop>();
    }

    public static void MapControlPlane(this WebApplication endpoints)
    {
        endpoints.UseRegistry();
        endpoints.UseKubernetesApi();
        var authorization = endpoints.Services.GetRequiredService<GrpcAuthorization>();
        IEndpointConventionBuilder[] services =
        [
            endpoints.MapGrpcService<ClusterService>(),
            endpoints.MapGrpcService<PlannerService>(),
            endpoints.MapGrpcService<Risks.RisksService>(),
            endpoints.MapGrpcService<VolumeInventoryService>(),
            endpoints.MapGrpcService<AccessService>(),
            endpoints.MapGrpcService<BuildsService>(),
            endpoints.MapGrpcService<VolumeDataService>(),
            endpoints.MapGrpcService<ImageRegistryService>(),
            endpoints.MapGrpcService<MaintenanceService>(),
            endpoints.MapGrpcService<ClusterBackupsService>(),
            endpoints.MapGrpcService<BackupContentsService>(),
            endpoints.MapGrpcService<AlertingService>(),
            endpoints.MapGrpcService<ObservabilityService>(),
            endpoints.MapGrpcService<NodesService>(),
            endpoints.MapGrpcService<NetworkMembersService>(),
            endpoints.MapGrpcService<RoutesService>(),
            endpoints.MapGrpcService<ServerPeerService>().DisableHttpMetrics(), // counted by the server that was asked first
            endpoints.MapGrpcService<CertificatesService>(),
            endpoints.MapGrpcService<JoiningService>(),
        ];
        foreach (var calls in services)
        {
            calls.BreakOffWhenStopping(endpoints.Services);
            calls.Add(authorization.Protect);
        }
    }
}
