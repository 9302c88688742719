using System.Net;
using System.Net.Sockets;
using System.Text;
using Orchestrator.Ingress;
using Orchestrator.NodeHost.Hosting;
using Serilog;

namespace Orchestrator.NodeHost.Edge;

/// <summary>The ingress inside the edge process: its host, its metrics and its graceful shutdown.</summary>
sealed class EdgeIngress(IHost host, IReadOnlyList<Socket> listeners, CancellationTokenSource draining)
    : IAsyncDisposable
{
    /// <summary>Kestrel's shutdown closes idle connections, and a request may be on its way. Busy clients are told to reconnect before.</summary>
    static readonly TimeSpan KeepAliveGrace = TimeSpan.FromSeconds(2);

    /// <summary>For requests in flight, websockets among them.</summary>
    static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(30);

    readonly Lazy<RequestDelegate> _scrape = new(() =>
        new ApplicationBuilder(host.Services).UseOpenTelemetryPrometheusScrapingEndpoint(_ => true).Build()
    );

    /// <summary>Completes if a background service has thrown; the host has logged why.</summary>
    public Task Failed { get; } =
        Task.WhenAny(
            Task.Delay(
                Timeout.Infinite,
                host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping
            )
        );

    /// <param name="listeners">For HTTP, then the one for TLS if there is one.</param>
    public static async Task<EdgeIngress> StartAsync(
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
        var builder = Host.CreateEmptyApplicationBuilder(
            new() { ApplicationName = "orchd", ContentRootPath = AppContext.BaseDirectory }
        );
        builder.Services.AddSerilog(log);
        builder.Services.AddSingleton(TimeProvider.System);
        builder.Services.AddSingleton<IHostLifetime, OrchdHost.SignalsAreHeardElsewhere>();
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = DrainTimeout);
        builder.Services.AddPrometheusMetrics();
        builder.Services.AddIngress(
            new IngressOptions(settings.Name, IPEndPoint.Parse(ingress.Endpoint), membership)
            {
                TlsEndpoint = ingress.TlsEndpoint is { } tls ? IPEndPoint.Parse(tls) : null,
                ProxyProtocolFrom = [.. ingress.ProxyProtocolFrom.Select(IPNetwork.Parse)],
                ProxyHeadersFrom = [.. ingress.ProxyHeadersFrom.Select(IPNetwork.Parse)],
                AccessLog = ingress.AccessLog,
                TableFile = Path.Combine(settings.DataDirectory, "routes"),
                KeyFile = Path.Combine(ingress.CredentialDirectory, "ingress-cache.key"),
                ConfigureConnections = membership.Secure,
                Listener = endpoint => listeners.Single(listener => endpoint.Equals(listener.LocalEndPoint)),
                Draining = draining.Token,
            }
        );
        var host = builder.Build();
        await host.StartAsync();
        return new EdgeIngress(host, listeners, draining);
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
        return context.Response.StatusCode == StatusCodes.Status200OK
            ? Encoding.UTF8.GetString(body.ToArray())
            : throw new InvalidOperationException($"the metrics exporter responded with {context.Response.StatusCode}");
    }

    /// <param name="hasSuccessor">Whether a successor accepts connections, so that clients can be moved to it.</param>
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
