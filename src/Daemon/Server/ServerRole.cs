using System.Net;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Authentication;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane;
using Orchestrator.ControlPlane.Nodes.Silo;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.Model.Nodes;
using Orchestrator.NodeHost.Edge;
using Orchestrator.NodeHost.Hosting;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;

namespace Orchestrator.Daemon.Server;

/// <summary>Adds the store, the API and the control plane to the daemon.</summary>
sealed partial class ServerRole(ServerSettings settings, AuditFile? audit, ILoggerFactory logs) : IServerRole
{
    PeerClients? _peers;
    ServerCertificate? _certificate;
    Parts? _opened;

    public bool HasLeader => Opened.Store.Leader is not null;

    public bool IsSoleMember => Opened.Store.IsSoleMember;

    public bool MayPause =>
        IsSoleMember || (Opened.Store.IsSpare && settings.Timing.ElectionTimeout > ClusterTiming.Stall);

    public Task<Exception> Failed => Opened.Store.Failed;

    Parts Opened => _opened ?? throw new InvalidOperationException("the store is not open yet");

    public static Task<int> RunAsync(ServerSettings settings, CancellationToken token) =>
        OrchdHost.RunAsync(
            settings,
            (log, logs) =>
            {
                RestoreDirectory.RequireNone(settings);
                Directory.CreateDirectory(
                    StoreSettings.DirectoryOf(settings),
                    UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
                );
                return new ServerRole(settings, settings.Audit.Files > 0 ? new AuditFile(settings, log) : null, logs);
            },
            token
        );

    /// <summary>The one line for a store that does not open; null for other failures.</summary>
    public static string? Explain(Exception failure) =>
        failure switch
        {
            CorruptDataException => failure.Message,
            NotAMemberException moved =>
                $"{moved.Message} If this machine is a clone of a server, run `orchd reset` and join it under another name; that deletes its data and volumes. If this machine's address has changed permanently: for the only server of a cluster, run `orchd server recover --advertise {moved.Self} --yes`; "
                    + "for one of several, run `orch cluster remove`, then `orchd reset --keep-volumes`, and join with a new token",
            _ => null,
        };

    public void CreateCluster(CredentialFiles files, DateTimeOffset now)
    {
        Machine.CheckPodRange(settings, settings.ClusterCidr, isNewCluster: true);
        ClusterAuthority.Found(files, settings.Name, settings.CertificateLife, now);
    }

    public void SaveClusterKey(CredentialFiles files, string key) => ClusterAuthority.TakeKey(files, key);

    public bool TryRenew(CredentialFiles files, DateTimeOffset now) =>
        ClusterAuthority.TryRenew(files, settings.CertificateLife, now);

    public void UpdateNames() => _certificate?.Update();

    public Task WaitForNamesAsync(TimeProvider clock, CancellationToken token) =>
        _certificate?.WaitForChangeAsync(clock, token) ?? Task.CompletedTask;

    public string? WithNames(string certificate) => _certificate?.WithNames(certificate);

    public async Task OpenAsync(Membership membership, AgentHost? agent, CancellationToken token)
    {
        _certificate = new(
            membership.Files,
            SubjectAltNames.ForServer(
                settings.Name,
                settings.Advertise,
                (settings.Vip ?? settings.BindAddress) is { } second
                    ? [.. settings.TlsSans, $"{second}"]
                    : settings.TlsSans
            ),
            logs.CreateLogger<ServerCertificate>()
        );
        _peers = new(membership.Files, settings.Timing);
        Gate gate = new(membership.Files, logs);
        var options = StoreSettings.Of(settings, new ServerTls(gate, "Raft"), membership.HasJoined);
        _opened = new(await OpenStoreAsync(membership, options, _peers, agent, token), _peers, gate, membership);
        _certificate.Store = _opened.Store;
        _certificate.Update(); // after the store, which rejects a start at a wrong address
    }

    public void AddTo(WebApplicationBuilder builder)
    {
        var (store, peers, gate, membership) = Opened;
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            // Without keepalive pings, a dead peer goes unnoticed until TCP times out after 15 minutes.
            kestrel.Limits.Http2.KeepAlivePingDelay = settings.Timing.StreamPing;
            kestrel.Limits.Http2.KeepAlivePingTimeout = settings.Timing.ClientResponse;

            // With less, the unread bodies of queued requests block the body of the request that they wait for.
            // Twice all streams, because Kestrel reopens the window only after half of it was read.
            kestrel.Limits.Http2.InitialConnectionWindowSize =
                2 * kestrel.Limits.Http2.InitialStreamWindowSize * kestrel.Limits.Http2.MaxStreamsPerConnection;
            foreach (
                var address in new[] { settings.Advertise, settings.BindAddress, settings.Vip }.OfType<IPAddress>()
            )
                kestrel.Listen(address, settings.Ports.Api, listen =>
                {
                    listen.Protocols = HttpProtocols.Http1AndHttp2; // exec and port-forward upgrade an HTTP/1.1 connection
                    listen.UseTcpKeepAlive();
                    listen.UseHttps(ApiTls.Options(gate));
                });
        });
        var options = new ControlPlaneOptions(settings.Name, settings.ApiOf(settings.Advertise))
        {
            Version = BuildInfo.Version,
            Outcomes = settings.Outcomes,
            Timing = settings.Timing,
            DefaultToleration = settings.DefaultToleration,
            ClusterCidr = settings.ClusterCidr,
            Ipv6Prefix = settings.Ipv6Prefix,
            TunnelsAll = settings.TunnelsAll,
            TunnelFallback = settings.TunnelFallback,
            PodEncryption = settings.PodEncryption,
            CertificateLife = settings.CertificateLife,
            Learner = settings.Learner,
            AdminFile = Path.Combine(settings.DataDirectory, "admin.json"),
            Vip = settings.Vip,
            HasIngress = settings.Ingress is not null,
            Telemetry = settings.Telemetry,
            TelemetryDirectory = Path.Combine(settings.DataDirectory, "telemetry"),
            EvictionBytes = capacity => NodeAgent.Machine.EvictionThresholds.DiskBytes(settings.EvictionHard, capacity),
            EvictionMemoryBytes = capacity =>
                settings.Agent ? NodeAgent.Machine.EvictionThresholds.MemoryBytes(settings.EvictionHard, capacity) : 0,
        };
        if (settings.Vip is not null)
            AddVip(builder.Services);
        builder.Services.AddSingleton(StoreSettings.RegistryOf(settings));
        if (audit is not null)
            builder.Services.AddSingleton<AuditSink>(audit.Write);
        if (settings.Oidc is { } oidc)
            builder.Services.AddSingleton(oidc).AddSingleton<OidcTokens>();
        builder.Services.AddControlPlane(
            store,
            peers,
            gate,
            membership.Servers,
            options,
            new SiloEndpoint(new IPEndPoint(settings.Advertise, settings.Ports.Silo), settings.BindAddress)
        );
    }

    public void Map(WebApplication app) => app.MapControlPlane();

    public Task PrintJoinCommandsAsync(IServiceProvider services, CancellationToken token) =>
        JoinCommands.PrintAsync(settings, services.GetRequiredService<ClusterAuthority>(), token);

    public Task HandOverVipAsync(IServiceProvider services) =>
        services.GetService<VipMonitor>()?.LeaveAsync() ?? Task.CompletedTask;

    public async Task HandOverLeadershipAsync()
    {
        if (!await Opened.Store.HandOverAsync())
            LogNoSuccessor(logs.CreateLogger("orchd"));
    }

    [LoggerMessage(2006, LogLevel.Information, "No other server has taken over as the leader yet; stopping anyway")]
    static partial void LogNoSuccessor(ILogger log);

    public ValueTask CloseAsync() => Opened.Store.DisposeAsync();

    public void Dispose()
    {
        _peers?.Dispose();
        audit?.Dispose();
    }

    void AddVip(IServiceCollection services) =>
        services
            .Configure<SocketTransportOptions>(sockets =>
                sockets.CreateBoundListenSocket = endpoint =>
                    endpoint is IPEndPoint ip && ip.Address.Equals(settings.Vip)
                        ? Listening.BindFloating(ip)
                        : SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint)
            )
            .AddSingleton<VipReport>((health, token) => EdgeVip.ReportAsync(settings.DataDirectory, health, token))
            .AddSingleton<VipMonitor>()
            .AddHostedService(provider => provider.GetRequiredService<VipMonitor>());

    async Task<ClusterStore> OpenStoreAsync(
        Membership membership,
        StoreOptions options,
        PeerClients peers,
        AgentHost? agent,
        CancellationToken token
    )
    {
        if (ClusterStore.IsNew(options))
            options = await StoreMembership.EnterAsync(membership, settings, options, peers, token);
        else if (agent is not null)
            await agent.StartAsync(CancellationToken.None); // pods of before don't wait for a store that has much to read, or is rebuilt: any other server renews their lease
        var others = membership.Servers.Where(server => server != settings.ApiOf(settings.Advertise)).ToList();
        try
        {
            return await OpenAsync();
        }
        catch (NotAMemberException misplaced)
        {
            await StoreMembership.ReportMisplacedAsync(settings, misplaced, peers, token);
            throw;
        }
        catch (CorruptDataException damage) when (others.Count > 0)
        {
            RebuildStarts(logs.CreateLogger("orchd"), damage.Message);
            await RebuildAsync(options, [.. others.Select(peers.At)], damage, token);
            return await OpenAsync();
        }

        Task<ClusterStore> OpenAsync() => StoreKeys.OpenAsync(options, peers, others, logs, token);
    }

    /// <summary>Retries until there is a leader: the other servers may be starting too.</summary>
    static async Task RebuildAsync(
        StoreOptions options,
        IReadOnlyList<Peer.PeerClient> others,
        CorruptDataException damage,
        CancellationToken token
    )
    {
        while (true)
        {
            try
            {
                await ClusterStore.RebuildAsync(options, others, damage, token);
                return;
            }
            catch (NoLeaderException)
            {
                await Task.Delay(ClusterTiming.Stall, token);
            }
        }
    }

    [LoggerMessage(100, LogLevel.Error, "{Damage} Rebuilding this server from the others")]
    static partial void RebuildStarts(ILogger log, string damage);

    sealed record Parts(ClusterStore Store, PeerClients Peers, Gate Gate, Membership Membership);
}
