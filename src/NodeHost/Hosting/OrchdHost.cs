using Microsoft.AspNetCore.Server.Kestrel.Core;
using Orchestrator.Contracts;
using Orchestrator.Contracts.Native;
using Orchestrator.Contracts.Time;
using Orchestrator.NodeAgent;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Members;
using Orchestrator.NodeAgent.Supervision;
using Orchestrator.NodeHost.Edge;
using Orchestrator.Oci.Client;
using Serilog;
using Serilog.Extensions.Logging;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>Composes one orchd process from its parts and runs it until it is told to stop.</summary>
static class OrchdHost
{
    /// <param name="createServer">Null on a machine that is not a server.</param>
    public static async Task<int> RunAsync(NodeSettings settings, ServerFactory? createServer, CancellationToken token)
    {
        using var guard = new StarvationGuard();
        var shutdown = new HostShutdown(settings);
        return await shutdown.LimitStopAsync(Task.Run(() => RunAsync(settings, createServer, shutdown, guard, token), CancellationToken.None), token);
    }

    static async Task<int> RunAsync(NodeSettings settings, ServerFactory? createServer, HostShutdown shutdown, StarvationGuard guard, CancellationToken token)
    {
        if (settings.Agent) Machine.CheckForContainers();
        if (settings.Agent) _ = Libc.Umask(0b000_010_010); // as in the units: pods' users must be able to read their files
        Machine.CheckDirectory(settings.DataDirectory);
        Listening.Check(settings);
        using var held = DataDirectoryLock.Take(settings.DataDirectory);
        NodeAgent.Networking.AdvertisedAddress.Set(settings.RunDirectory, settings.BindAddress is null ? null : settings.Advertise);
        await using var log = Logs.Create(settings);
        using var logs = new SerilogLoggerFactory(log);
        BackgroundPriority background = new(settings.Agent ? settings.CgroupRoot : null, settings.Outcomes, logs.CreateLogger<BackgroundPriority>());
        (BackgroundPrograms.Lower, BackgroundPrograms.Yield, BackgroundPrograms.PodsWait) = (background.Lower, background.Yield, background.PodsWait);
        using var server = createServer?.Invoke(log, logs);
        if (settings.Agent) NodeAgent.Cri.RuntimeChoice.Claim(AgentOptions(settings)); // here, so that a refusal is one line and exit status 1
        var membership = await Membership.PrepareAsync(settings, server, TimeProvider.System, log, token);
        // Every release's reset removes it there. A file beside the credentials would make the edge reload them.
        settings.ClockJournal.Open(Path.Combine(settings.CredentialDirectory, "clock", "journal"));
        await using ClockMonitor clockMonitor = new(settings.Clock, settings.Outcomes);
        TaskCompletionSource podNetwork = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var edge = new EdgeSupervisor(settings, membership.AwaitsFencing && settings.Agent ? podNetwork.Task : null, log);
        LoopSupervisor loops = new(TimeProvider.System, logs.CreateLogger<LoopSupervisor>());
        await using var member = NetworkCheck.IsNetworkOnly(settings)
            ? new NetworkMemberService(AgentOptions(settings with { RegistryAuth = null }, membership), loops, TimeProvider.System, logs.CreateLogger<NetworkMemberService>())
            : null;
        if (member is null) await NetworkMemberService.LeaveAsync(AgentOptions(settings), keepsNetwork: settings is { Agent: true, Ingress: not null }, token);
        using var agent = settings.Agent ? new AgentHost(AgentOptions(settings, membership) with { NetworkReceived = () => podNetwork.TrySetResult() }, logs, settings.Clock) : null;
        if (server is not null) await server.OpenAsync(membership, agent, token);
        Announce(log, settings);
        await using var app = Build(settings, membership, server, agent, loops, log);
        app.MapHealth(settings, edge, server, () => [.. loops.Failures, .. agent?.FailedLoops ?? []]);
        await edge.Started.WaitAsync(token);
        await app.StartAsync(token);
        edge.DaemonStarted();
        guard.HasElections = () => server is { IsSoleMember: false };
        await using var collector = IdleCollector.Start(AlignedTime.Instance, () => server?.MayPause != false);
        log.Information("{Name} is up", settings.Name);
        if (membership.Founded && server is not null) await server.PrintJoinCommandsAsync(app.Services, token);
        var failed = server?.Failed ?? new TaskCompletionSource<Exception>().Task; // without a store nothing of it can fail
        var stopped = StoppedAsync(app, BeforeStopAsync, token);
        var first = await Task.WhenAny(stopped, failed);
        if (first == failed)
        {
            log.Fatal(await failed, "The Raft log failed: this server stops, and its data is left unchanged");
            await app.StopAsync(CancellationToken.None);
        }

        await stopped;
        if (server is not null) await server.CloseAsync();
        return first == failed ? 1 : 0;

        async Task BeforeStopAsync()
        {
            if (settings.DrainPatience is { } patience) await new Draining(membership, TimeProvider.System, log).RunAsync(patience);
            if ((agent is not null || settings.Vip is not null) && await shutdown.IsDueAsync(log))
            {
                if (server is not null) await server.HandOverVipAsync(app.Services);
                if (agent is not null) await shutdown.StopPodsAsync(agent, log);
            }

            if (server is not null) await server.HandOverLeadershipAsync();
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

    static WebApplication Build(NodeSettings settings, Membership membership, IServerRole? server, AgentHost? agent, LoopSupervisor loops, Serilog.ILogger log)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ApplicationName = "orchd", ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore();
        builder.Services.AddRoutingCore();
        builder.Services.AddSerilog(log);
        builder.Services.AddSingleton<TimeProvider>(settings.Clock);
        builder.Services.AddSingleton(settings.ClockJournal);
        builder.Services.AddSingleton<IHostLifetime, SignalsAreHeardElsewhere>();
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = TimeSpan.FromSeconds(5));
        builder.Services.AddPrometheusMetrics();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Listen(settings.Health, listen => listen.Protocols = HttpProtocols.Http1);
        });
        server?.AddTo(builder);
        builder.Services.AddHostedService(_ => new CertificateRenewal(membership, server, loops, settings.Clock, log));
        builder.Services.AddHostedService(services => new ServiceNotice(settings, services.GetRequiredService<IHostApplicationLifetime>(), TimeProvider.System, server));
        builder.Services.AddHostedService(_ => new LimitMonitor(settings, membership, loops, AlignedTime.Instance));
        if (agent is not null) builder.Services.AddSingleton<IHostedService>(agent);

        var app = builder.Build();
        server?.Map(app);
        return app;
    }

    /// <param name="membership">Null to clean up only.</param>
    public static NodeAgentOptions AgentOptions(NodeSettings settings, Membership? membership = null) => new()
    {
        NodeName = settings.Name,
        Address = settings.Advertise,
        BindAddress = settings.BindAddress,
        BehindNat = settings.BehindNat,
        Outcomes = settings.Outcomes,
        RunsSelfTests = true,
        HasDnsServer = true,
        WireGuardKeyLifetime = settings.WireGuardKeyLifetime,
        DataDirectory = Path.Combine(settings.DataDirectory, "agent"),
        RunDirectory = settings.RunDirectory,
        KeyFile = Path.Combine(settings.CredentialDirectory, "agent-cache.key"),
        Servers = membership?.Servers ?? (IReadOnlyList<Uri>)[],
        JoinAddresses = [.. settings.Join.Select(Joining.AddressOf)],
        ServersHeard = membership is null ? null : membership.Servers.Heard,
        ConfigureConnections = membership is null ? null : membership.Files.Secure,
        Labels = WithRoles(settings),
        Taints = settings.Taints,
        SystemReserved = SystemReserve.WithDefaults(settings.SystemReserved, settings.Server, settings.Ingress is not null, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes),
        ImageGcHighPercent = settings.ImageGcHighPercent,
        BuildCacheBytes = settings.BuildCacheBytes,
        BuildMemoryBytes = settings.BuildMemoryBytes,
        VolumeTrash = settings.VolumeTrash ?? NodeAgentOptions.UsualVolumeTrash,
        MinVolumeTrash = settings.VolumeTrash is null ? TimeSpan.FromDays(1) : null,
        EvictionHard = settings.EvictionHard,
        KubeletDirectory = settings.KubeletDirectory,
        KubeletPort = settings.KubeletPort,
        Telemetry = settings.Telemetry,
        PodLogDirectory = settings.PodLogDirectory,
        CniConfigurations = settings.CniConfigurations,
        CniPlugins = settings.CniPlugins,
        CgroupRoot = settings.CgroupRoot,
        CriSocket = settings.CriSocket,
        Registries = new RegistryOptions
        {
            Insecure = settings.InsecureRegistries.ToHashSet(StringComparer.Ordinal),
            AuthFile = membership is null || settings.RegistryAuth is null ? null : Checked(settings.RegistryAuth),
            Outcomes = settings.Outcomes,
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
    static Dictionary<string, string> WithRoles(NodeSettings settings)
    {
        var labels = new Dictionary<string, string>(settings.Labels, StringComparer.Ordinal);
        if (settings.Server) labels.TryAdd("node-role.kubernetes.io/control-plane", "");
        if (settings.Ingress is not null) labels.TryAdd("node-role.kubernetes.io/ingress", "");
        return labels;
    }

    static void Announce(Serilog.ILogger log, NodeSettings settings)
    {
        log.Information("orchd {Version} as {Name}, data in {Directory}", BuildInfo.Version, settings.Name, settings.DataDirectory);
        if (settings.Server)
        {
            log.Information("listening on {Address} with mutual TLS: API {Api}, Raft {Raft}, sessions {Silo}",
                settings.LocalAddress, settings.Ports.Api, settings.Ports.Raft, settings.Ports.Silo);
        }

        if (!NativeProgram.IsUsable) log.Information("{Program} is missing, so agents use more memory", NativeProgram.Location);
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
}
