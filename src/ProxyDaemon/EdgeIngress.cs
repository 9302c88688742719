using System.Net;
using System.Net.Quic;
using System.Net.Sockets;
using System.Text;
using Orchestrator.Contracts.Outcomes;
using Orchestrator.Ingress;
using Orchestrator.NodeAgent.Networking.Vip;
using Orchestrator.NodeHost.Edge;
using Orchestrator.NodeHost.Hosting;
using Serilog;

namespace Orchestrator.ProxyDaemon;

/// <summary>The ingress inside the edge process: its host, its metrics and its graceful shutdown.</summary>
sealed class EdgeIngress(IHost host, IReadOnlyList<Socket> listeners, CancellationTokenSource draining) : IEdgeIngress
{
    /// <summary>Kestrel's shutdown closes idle connections, and a request may be on its way. Busy clients are told to reconnect before.</summary>
    static readonly TimeSpan KeepAliveGrace = TimeSpan.FromSeconds(2);

    /// <summary>For requests in flight, websockets among them.</summary>
    static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(30);

    readonly Lazy<RequestDelegate> _scrape = new(() =>
        new ApplicationBuilder(host.Services).UseOpenTelemetryPrometheusScrapingEndpoint(_ => true).Build()
    );

    public IVipTraffic? VipTraffic { get; private init; }

    public OutcomeLog Outcomes { get; } = host.Services.GetRequiredService<IngressOptions>().Outcomes;

    public Task Failed { get; } =
        Task.WhenAny(
            Task.Delay(
                Timeout.Infinite,
                host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping
            )
        );

    public static async Task<IEdgeIngress> StartAsync(EdgeSettings settings, ListenerSet listeners, Serilog.ILogger log)
    {
        IPEndPoint[] endpoints =
        [
            .. new[] { settings.Ingress!.Endpoint, settings.Ingress.TlsEndpoint }
                .OfType<string>()
                .Select(IPEndPoint.Parse),
        ]; // the caller has checked
        if (
            settings.Vip is { } shared
            && IPAddress.Parse(shared.Address) is var vip
            && !NodeHost.Edge.VipTraffic.Receives(endpoints[0].Address, vip)
        )
            endpoints = [.. endpoints, .. endpoints.Select(each => new IPEndPoint(vip, each.Port))];
        // The predecessor goes first if it has a port that can't be shared, as is msquic's. Connections to the shared ones wait in their queues.
        var exclusive = endpoints.Any(listeners.Overlaps) || QuicListener.IsSupported;
        listeners.CloseInheritedExcept(endpoints);
        if (exclusive)
            await EdgeProcesses.StopAsync(settings.DataDirectory, EdgeProcesses.ReplacedSignal);
        var sockets = endpoints
            .Select(endpoint =>
                Listening.OpenIngress(endpoint, isTls: endpoint.Port != endpoints[0].Port, () =>
                    listeners.Open(endpoint, SocketType.Stream)
                )
            )
            .ToList();
        return await StartHostAsync(settings, sockets, log);
    }

    static async Task<EdgeIngress> StartHostAsync(
        EdgeSettings settings,
        IReadOnlyList<Socket> listeners,
        Serilog.ILogger log
    )
    {
        var ingress = settings.Ingress!; // the caller has checked
        MembershipFiles membership = new(
            ingress.CredentialDirectory,
            ingress.OwnServer is { } own ? new Uri(own) : null,
            log
        );
        CancellationTokenSource draining = new();
        var vip = settings.Vip is null ? null : IPAddress.Parse(settings.Vip.Address);
        var traffic = vip is null ? null : new VipTraffic(vip, listeners);
        var builder = Host.CreateEmptyApplicationBuilder(
            new() { ApplicationName = "orchd", ContentRootPath = AppContext.BaseDirectory }
        );
        builder.Services.AddSerilog(log);
        builder.Services.AddSingleton(AlignedTime.Instance);
        builder.Services.AddSingleton<IHostLifetime, OrchdHost.SignalsAreHeardElsewhere>();
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = DrainTimeout);
        builder.Services.AddPrometheusMetrics();
        builder.Services.AddIngress(
            new IngressOptions(settings.Name, IPEndPoint.Parse(ingress.Endpoint), membership)
            {
                TlsEndpoint = ingress.TlsEndpoint is { } tls ? IPEndPoint.Parse(tls) : null,
                ProxyProtocolFrom = [.. ingress.ProxyProtocolFrom.Select(IPNetwork.Parse)],
                ProxyHeadersFrom = [.. ingress.ProxyHeadersFrom.Select(IPNetwork.Parse)],
                DefaultCertificateFile = ingress.Balancer?.CertificateFile,
                DefaultKeyFile = ingress.Balancer?.KeyFile,
                StrictSni = ingress.Balancer?.StrictSni == true,
                HealthPath = ingress.Balancer?.HealthPath,
                IdleTimeout = ingress.Balancer?.IdleSeconds is { } idle ? TimeSpan.FromSeconds(idle) : null,
                MemoryBytes = ingress.Balancer?.MemoryBytes,
                AccessLog = ingress.AccessLog,
                TableFile = Path.Combine(settings.DataDirectory, "routes"),
                KeyFile = Path.Combine(ingress.CredentialDirectory, "ingress-cache.key"),
                ConfigureConnections = membership.Secure,
                Listener = endpoint => listeners.Single(listener => endpoint.Equals(listener.LocalEndPoint)),
                Draining = draining.Token,
                SecondAddress = listeners.Any(each =>
                    each.LocalEndPoint is IPEndPoint bound && bound.Address.Equals(vip)
                )
                    ? vip
                    : null,
                IsMoving = traffic is null ? null : traffic.IsDraining,
            }
        );
        var host = builder.Build();
        await host.StartAsync();
        return new EdgeIngress(host, listeners, draining) { VipTraffic = traffic };
    }

    /// <summary>Runs the exporter's middleware directly, which saves a second web server.</summary>
    public async Task<string> ScrapeAsync(string accept)
    {
        using MemoryStream body = new();
        DefaultHttpContext context = new() { RequestServices = host.Services };
        (context.Request.Method, context.Request.Headers.Accept, context.Response.Body) = (
            HttpMethods.Get,
            accept,
            body
        );
        await _scrape.Value(context);
        await context.Response.CompleteAsync();
        var openMetrics = context.Response.ContentType?.Contains("openmetrics", StringComparison.Ordinal) == true;
        return context.Response.StatusCode == StatusCodes.Status200OK
            ? Encoding.UTF8.GetString(body.ToArray()) + host.Services.ScrapeRoutes(openMetrics)
            : throw new InvalidOperationException($"the metrics exporter responded with {context.Response.StatusCode}");
    }

    public async Task StopAsync(bool hasSuccessor)
    {
        await draining.CancelAsync();
        foreach (var listener in listeners)
            listener.Dispose();
        if (hasSuccessor)
            await Task.Delay(KeepAliveGrace);
        await host.StopAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await ((IAsyncDisposable)host).DisposeAsync();
        draining.Dispose();
    }
}
