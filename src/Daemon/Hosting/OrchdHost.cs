using System.Net;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Authentication;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane;
using Orchestrator.ControlPlane.Nodes.Silo;
using Orchestrator.ControlPlane.Peering;
using Orchestrator.ControlPlane.Security;
using Orchestrator.Daemon.Edge;
using Orchestrator.NodeAgent;
using Orchestrator.Oci.Client;
using Orchestrator.Store;
using Orchestrator.Store.Raft;
using Serilog;
using Serilog.Extensions.Logging;

namespace Orchestrator.Daemon.Hosting;

/// <summary>Composes one orchd process from its parts and runs it until it is told to stop.</summary>
static partial class OrchdHost
{
    public static async Task<int> RunAsync(ServerSettings settings, CancellationToken token)
    {
        using var guard = new StarvationGuard();
        var shutdown = new HostShutdown(settings);
        return await shutdown.LimitStopAsync(Task.Run(() => RunAsync(settings, shutdown, token), CancellationToken.None), token);
    }

    static async Task<int> RunAsync(ServerSettings settings, HostShutdown shutdown, CancellationToken token)
    {
        if (settings.Agent) Machine.CheckForContainers();
        Machine.CheckDirectory(settings.DataDirectory);
        Listening.Check(settings);
        using var held = DataDirectoryLock.Take(settings.DataDirectory);
        RestoreDirectory.RequireNone(settings);
        if (settings.Server) Directory.CreateDirectory(StoreSettings.DirectoryOf(settings), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        await using var log = Logs.Create(settings);
        using var logs = new SerilogLoggerFactory(log);
        if (settings.Agent) await NodeAgent.Pods.InheritedFences.LiftAsync(AgentOptions(settings), logs.CreateLogger(typeof(NodeAgentService).FullName!), token);
        using var audit = settings is { Server: true, Audit.Files: > 0 } ? new AuditFile(settings, log) : null;
        var membership = await Membership.PrepareAsync(settings, TimeProvider.System, log, token);
        var certificate = settings.Server ? new ServerCertificate(membership.Files, SubjectAltNames.ForServer(settings.Name, settings.Advertise, settings.TlsSans), logs.CreateLogger<ServerCertificate>()) : null;
        await using var edge = new EdgeSupervisor(settings, log);
        using var agent = settings.Agent ? new AgentHost(AgentOptions(settings, membership), logs) : null;
        using var peers = new PeerClients(membership.Files);
        var gate = new Gate(membership.Files, logs);
        var store = settings.Server ? await OpenStoreAsync(settings, membership, gate, peers, agent, logs, token) : null;
        certificate?.Store = store;
        certificate?.Update(); // after the store, which rejects a start at a wrong address
        Announce(log, settings);
        await using var app = Build(settings, membership, certificate, gate, store, peers, agent, audit, log);
        app.MapHealth(settings, edge);
        await edge.Started.WaitAsync(token);
        await app.StartAsync(token);
        edge.DaemonStarted();
        log.Information("{Name} is up", settings.Name);
        if (membership.Founded) await JoinCommands.PrintAsync(settings, app.Services.GetRequiredService<ClusterAuthority>(), token);
        var failed = store?.Failed ?? new TaskCompletionSource<Exception>().Task; // without a store nothing of it can fail
        var stopped = StoppedAsync(app, BeforeStopAsync, token);
        var first = await Task.WhenAny(stopped, failed);
        if (first == failed)
        {
            log.Fatal(await failed, "The Raft log failed: this server stops, and its data is left unchanged");
            await app.StopAsync(CancellationToken.None);
        }

        await stopped;
        if (store is not null) await store.DisposeAsync();
        return first == failed ? 1 : 0;

        async Task BeforeStopAsync()
        {
            if (settings.DrainPatience is { } patience) await new Draining(membership, TimeProvider.System, log).RunAsync(patience);
            if (agent is not null) await shutdown.StopPodsIfDueAsync(agent, log);
        }
    }

    /// <param name="before">What is done between the signal and the stop, while everything still runs.</param>
    static async Task StoppedAsync(WebApplication app, Func<Task> before, CancellationToken token)
    {
        var stopping = app.Lifetime.ApplicationStopping;
        using var asked = CancellationTokenSource.CreateLinkedTokenSource(token, stopping);
        await Task.Delay(Timeout.InfiniteTimeSpan, asked.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!stopping.IsCancellationRequested) await before();
        app.Lifetime.StopApplication();
        await app.WaitForShutdownAsync(CancellationToken.None);
    }

    static WebApplication Build(ServerSettings settings, Membership membership, ServerCertificate? certificate, Gate gate, ClusterStore? store, PeerClients peers, AgentHost? agent, AuditFile? audit, Serilog.ILogger log)
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { ApplicationName = "orchd", ContentRootPath = AppContext.BaseDirectory });
        builder.Configuration.Sources.Clear();
        builder.Services.AddSerilog(log);
        builder.Services.AddSingleton(TimeProvider.System);
        builder.Services.AddSingleton<IHostLifetime, SignalsAreHeardElsewhere>();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(5));
        builder.Services.AddPrometheusMetrics();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            // Who is gone without a word, as a machine without power, is noticed by nothing else for a quarter of an hour.
            kestrel.Limits.Http2.KeepAlivePingDelay = TimeSpan.FromSeconds(5);
            kestrel.Limits.Http2.KeepAlivePingTimeout = TimeSpan.FromSeconds(10);
            if (store is not null) kestrel.Listen(settings.Advertise, settings.Ports.Api, listen =>
            {
                listen.Protocols = HttpProtocols.Http1AndHttp2; // exec and port-forward upgrade an HTTP/1.1 connection
                listen.UseTcpKeepAlive();
                listen.UseHttps(ApiTls.Options(gate));
            });
            kestrel.Listen(settings.Health, listen => listen.Protocols = HttpProtocols.Http1);
        });
        if (store is not null)
        {
            var options = new ControlPlaneOptions(settings.Name, settings.ApiOf(settings.Advertise))
            {
                Version = BuildInfo.Version,
                NodeLease = settings.NodeLease,
                RestartGrace = settings.RestartGrace,
                DefaultToleration = settings.DefaultToleration,
                ClusterCidr = settings.ClusterCidr,
                Ipv6Prefix = settings.Ipv6Prefix,
                TunnelsAll = settings.TunnelsAll,
                CertificateLife = settings.CertificateLife,
                Learner = settings.Learner,
                AdminFile = Path.Combine(settings.DataDirectory, "admin.json"),
            };
            builder.Services.AddSingleton(StoreSettings.RegistryOf(settings));
            if (audit is not null) builder.Services.AddSingleton<AuditSink>(audit.Write);
            if (settings.Oidc is { } oidc) builder.Services.AddSingleton(oidc).AddSingleton<OidcTokens>();
            builder.Services.AddControlPlane(store, peers, gate, membership.Servers, options, new SiloEndpoint(new IPEndPoint(settings.Advertise, settings.Ports.Silo)));
        }

        builder.Services.AddHostedService(_ => new CertificateRenewal(membership, settings.CertificateLife, certificate, TimeProvider.System, log));
        builder.Services.AddHostedService(services => new ServiceNotice(settings, services.GetRequiredService<IHostApplicationLifetime>(), TimeProvider.System, store));
        if (agent is not null) builder.Services.AddSingleton<IHostedService>(agent);

        var app = builder.Build();
        if (store is not null) app.MapControlPlane();
        return app;
    }

    static async Task<ClusterStore> OpenStoreAsync(ServerSettings settings, Membership membership, Gate gate, PeerClients peers, AgentHost? agent, SerilogLoggerFactory logs, CancellationToken token)
    {
        var options = StoreSettings.Of(settings, new ServerTls(gate, "Raft"), membership.HasJoined);
        if (ClusterStore.IsNew(options)) options = await membership.EnterStoreAsync(settings, options, peers, token);
        else if (agent is not null) await agent.StartAsync(CancellationToken.None); // pods of before don't wait for a store that has much to read, or is rebuilt: any other server renews their lease
        var others = membership.Servers.Where(server => server != settings.ApiOf(settings.Advertise)).ToList();
        try
        {
            return await OpenAsync();
        }
        catch (NotAMemberException misplaced)
        {
            await Membership.ReportMisplacedAsync(settings, misplaced, peers, token);
            throw;
        }
        catch (CorruptDataException damage) when (others.Count > 0)
        {
            logs.CreateLogger("orchd").RebuildStarts(damage.Message);
            await RebuildAsync(options, [.. others.Select(peers.At)], damage, token);
            return await OpenAsync();
        }

        Task<ClusterStore> OpenAsync() => StoreKeys.OpenAsync(options, peers, others, logs, token);
    }

    /// <summary>Goes on asking: the others may be starting, too.</summary>
    static async Task RebuildAsync(StoreOptions options, IReadOnlyList<Contracts.Peer.PeerClient> others, CorruptDataException damage, CancellationToken token)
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
                await Task.Delay(TimeSpan.FromSeconds(1), token);
            }
        }
    }

    /// <param name="membership">Null to clean up only.</param>
    public static NodeAgentOptions AgentOptions(ServerSettings settings, Membership? membership = null) => new()
    {
        NodeName = settings.Name,
        Address = settings.Advertise,
        DataDirectory = Path.Combine(settings.DataDirectory, "agent"),
        RunDirectory = settings.RunDirectory,
        KeyFile = Path.Combine(settings.CredentialDirectory, "agent-cache.key"),
        Servers = membership?.Servers ?? (IReadOnlyList<Uri>)[],
        JoinAddresses = [.. settings.Join.Select(Joining.AddressOf)],
        ServersHeard = membership is null ? null : membership.Servers.Heard,
        ConfigureConnections = membership is null ? null : membership.Files.Secure,
        Labels = WithRoles(settings),
        Taints = settings.Taints,
        SystemReserved = settings.SystemReserved,
        ImageGcHighPercent = settings.ImageGcHighPercent,
        BuildCacheBytes = settings.BuildCacheBytes,
        BuildMemoryBytes = settings.BuildMemoryBytes,
        VolumeTrash = settings.VolumeTrash,
        EvictionHard = settings.EvictionHard,
        KubeletDirectory = settings.KubeletDirectory,
        CniConfigurations = settings.CniConfigurations,
        CniPlugins = settings.CniPlugins,
        CgroupRoot = settings.CgroupRoot,
        Registries = new RegistryOptions
        {
            Insecure = settings.InsecureRegistries.ToHashSet(StringComparer.Ordinal),
            AuthFile = membership is null || settings.RegistryAuth is null ? null : Checked(settings.RegistryAuth),
            Mirrors = settings.RegistryMirrors,
            CertificateDirectory = settings.RegistryCertificates,
        },
    };

    static string Checked(string file)
    {
        try
        {
            DockerConfig.Parse(File.ReadAllText(file));
            return file;
        }
        catch (Exception unread) when (unread is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new StartException($"--registry-auth {file} can't be used: {unread.Message}");
        }
    }

    /// <summary>The given labels and the roles that this process has, as <c>get nodes</c> shows them.</summary>
    static Dictionary<string, string> WithRoles(ServerSettings settings)
    {
        var labels = new Dictionary<string, string>(settings.Labels, StringComparer.Ordinal);
        if (settings.Server) labels.TryAdd("node-role.kubernetes.io/control-plane", "");
        if (settings.Ingress is not null) labels.TryAdd("node-role.kubernetes.io/ingress", "");
        return labels;
    }

    static void Announce(Serilog.ILogger log, ServerSettings settings)
    {
        log.Information("orchd {Version} as {Name}, data in {Directory}", BuildInfo.Version, settings.Name, settings.DataDirectory);
        if (settings.Server)
        {
            log.Information("listening on {Address} with mutual TLS: API {Api}, Raft {Raft}, sessions {Silo}",
                settings.Advertise, settings.Ports.Api, settings.Ports.Raft, settings.Ports.Silo);
        }

        log.Information("health and metrics on {Health}, loopback only", settings.Health);
        foreach (var label in settings.Server ? [] : NodeAgent.Session.ProtectedLabels.Among(settings.Labels.Keys))
            log.Warning("--label {Label} is protected, so an agent can't set it; use `orch label node {Name}`", label, settings.Name);
        if (settings.Ingress is { } ingress) log.Information("ingress listening on {Ingress}", ingress);
    }

    /// <summary>The command line turns signals into the cancellation of what runs; the framework's own hearing would stop it before its time.</summary>
    internal sealed class SignalsAreHeardElsewhere : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    [LoggerMessage(100, LogLevel.Error, "{Damage} Rebuilding this server from the others")]
    static partial void RebuildStarts(this Microsoft.Extensions.Logging.ILogger log, string damage);
}
