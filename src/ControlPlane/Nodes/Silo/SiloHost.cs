using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Peering;
using Orchestrator.ServerCore.Security;
using Orchestrator.Store;
using Orleans.Configuration;

namespace Orchestrator.ControlPlane.Nodes.Silo;

/// <summary>
/// This server's Orleans silo, in a host of its own inside the process: when it fails or is declared dead by the others, it is built anew, and neither
/// the Raft member nor the API notices. A cluster's only server starts none until another is added: it is costly for an idle server.
/// </summary>
sealed partial class SiloHost(SiloEndpoint endpoint, Gate gate, ClusterStore store, ControlPlaneOptions options, TimeProvider clock, ILoggerFactory logs) : BackgroundService, ISessionDirectory
{
    /// <summary>Grains whose places a silo remembers; there is one for each node. Orleans makes room for a million at once, twice: 18 MB that each full collection goes through.</summary>
    const int KnownGrains = 10_000;

    /// <summary>The pause before a failed silo is built anew, and between two looks at those that keep it out.</summary>
    static readonly TimeSpan Again = TimeSpan.FromSeconds(1);

    /// <summary>How long a silo may take to leave; one that can't say goodbye is left to its peers.</summary>
    static readonly TimeSpan Goodbye = TimeSpan.FromSeconds(2);

    /// <summary>Silos exchange their load to place grains, by default every second. Ours weigh next to nothing.</summary>
    static readonly TimeSpan LoadInterval = TimeSpan.FromSeconds(30);

    readonly ILogger _log = logs.CreateLogger<SiloHost>();
    volatile Func<string, INodeSession>? _grains;

    public Func<string, INodeSession>? Grains => _grains;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (var state = store.Current; IsAlone(state); state = store.Current)
            await store.ChangeAsync(state.Revision, static change => ServerInfo.Is(change.Key), stoppingToken);
        await KeepRunningAsync(stoppingToken);
    }

    // A server is recorded before it is promoted.
    bool IsAlone(ClusterState state) =>
        store.IsSoleMember && ServerInfo.All(state).All(server => server.Name == options.ServerName);

    async Task KeepRunningAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await RunOnceAsync(stoppingToken);
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                _grains = null;
                Failed(failure.Message);
                await Task.Delay(Again, clock, stoppingToken);
            }
        }
    }

    async Task RunOnceAsync(CancellationToken stopping)
    {
        await store.ReadAsync(stopping); // the membership table needs a leader
        using var fatal = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        using var table = new CancellationTokenSource();
        using var host = Build(fatal.Cancel, table.Token);
        try
        {
            await JoinAsync(host, fatal.Token);
            var grains = host.Services.GetRequiredService<IGrainFactory>();
            _grains = node => grains.GetGrain<INodeSession>(node);
            Started(endpoint.Address.ToString());
            await AdaptProbesAsync(host.Services.GetRequiredService<IOptionsMonitor<ClusterMembershipOptions>>().CurrentValue, fatal.Token);
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            throw new InvalidOperationException("the other silos have declared this one dead");
        }
        finally
        {
            _grains = null;
            table.CancelAfter(Goodbye);
            await host.StopAsync(table.Token);
        }
    }

    /// <summary>Between distant servers, two lost packets would be enough to declare a silo dead. Orleans reads these options for each probe.</summary>
    async Task AdaptProbesAsync(ClusterMembershipOptions membership, CancellationToken token)
    {
        using PeriodicTimer timer = new(Again, clock);
        do membership.NumMissedProbesLimit = ClusterTiming.SiloMissedProbes + (store.RoundTrip > TimeSpan.Zero ? 1 : 0);
        while (await timer.WaitForNextTickAsync(token));
    }

    /// <summary>A silo joins when all active ones of the table hear it; meanwhile it is looked after that somebody declares those dead that never will.</summary>
    async Task JoinAsync(IHost host, CancellationToken token)
    {
        using var joined = CancellationTokenSource.CreateLinkedTokenSource(token);
        var looking = DeclareLostAsync(host.Services.GetRequiredService<IMembershipTable>(), joined.Token);
        try
        {
            await host.StartAsync(token);
        }
        finally
        {
            await joined.CancelAsync();
            await looking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    async Task DeclareLostAsync(IMembershipTable table, CancellationToken token)
    {
        while (true)
        {
            await Task.Delay(Again, clock, token);
            try
            {
                foreach (var lost in await LostSilos.DeclareDeadAsync(table, endpoint.Address, token)) DeclaredDead(lost.ToString());
            }
            catch (Exception cause) when (cause is not OperationCanceledException)
            {
                NotLooked(cause.Message); // the next look is soon
            }
        }
    }

    IHost Build(Action declaredDead, CancellationToken untilStopped)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddSingleton(logs);
        builder.Services.AddLogging();
        builder.Services.AddSingleton(store);
        builder.Services.AddSingleton(options);
        builder.Services.AddSingleton(clock);
        builder.Services.AddSingleton<WakingTime>();
        builder.Services.AddSingleton(new SiloLife(untilStopped));
        builder.Services.AddSingleton<IMembershipTable, StoreMembershipTable>();
        builder.Services.AddSingleton<Orleans.Runtime.IFatalErrorHandler>(new RestartInPlace(declaredDead, _log));
        builder.UseOrleans(silo => silo
            .Configure<ClusterOptions>(cluster =>
            {
                cluster.ClusterId = SiloIdentity.Cluster;
                cluster.ServiceId = "orchestrator";
            })
            .Configure<SiloConnectionOptions>(connections => connections.Secure(new ServerTls(gate, "node sessions"), options.Timing.PeerHandshake))
            .Configure<SiloOptions>(self => self.SiloName = options.ServerName)
            .Configure<DeploymentLoadPublisherOptions>(load => load.DeploymentLoadPublisherRefreshTime = LoadInterval)
            .Configure<GrainDirectoryOptions>(directory => directory.CacheSize = KnownGrains)
            .Configure<ClusterMembershipOptions>(membership =>
            {
                // A silo that is killed, or stands still, is out after about two seconds, for which calls to the nodes of its grains wait. A connection
                // that had a word for us lately proves nothing: those of a machine without power stay open.
                membership.ProbeTimeout = options.Timing.SiloProbe;
                membership.MinProbeTimeout = options.Timing.SiloProbe;
                membership.MaxProbeTimeout = options.Timing.SiloProbe;
                membership.EnableConnectionLivenessCheck = false;
                membership.TableRefreshTimeout = options.Timing.SiloTableRefresh;
                membership.NumMissedProbesLimit = ClusterTiming.SiloMissedProbes;
                membership.DefunctSiloCleanupPeriod = TimeSpan.FromMinutes(10);
                membership.DefunctSiloExpiration = TimeSpan.FromHours(1);
            })
            .Configure<EndpointOptions>(endpoints =>
            {
                endpoints.AdvertisedIPAddress = endpoint.Address.Address;
                endpoints.SiloPort = endpoint.Address.Port;
                endpoints.GatewayPort = 0; // grains are called from inside the silo only
                endpoints.SiloListeningEndpoint = new(endpoint.BindAddress ?? endpoint.Address.Address, endpoint.Address.Port);
            }));
        CodecServices.AddTo(builder.Services);
        builder.Services.AddSingleton<ILocalSiloDetails>(new SiloIdentity(options.ServerName, endpoint.Address, store.Current));
        return builder.Build();
    }

    [LoggerMessage(EventIds.SiloStarted, LogLevel.Information, "The Orleans silo is listening on {Address}")]
    partial void Started(string address);

    [LoggerMessage(EventIds.SiloDeclaredDead, LogLevel.Warning, "The Orleans silo {Silo} is unreachable and no other is left; declaring it dead")]
    partial void DeclaredDead(string silo);

    [LoggerMessage(EventIds.LostSilosUnknown, LogLevel.Warning, "Failed to check for lost Orleans silos: {Message}")]
    partial void NotLooked(string message);

    [LoggerMessage(EventIds.SiloFailed, LogLevel.Warning, "The Orleans silo failed; restarting it: {Message}")]
    partial void Failed(string message);
}

/// <summary>Where the silo listens.</summary>
/// <param name="BindAddress">With 1:1 NAT, the local address behind the advertised one.</param>
public sealed record SiloEndpoint(IPEndPoint Address, IPAddress? BindAddress = null);
