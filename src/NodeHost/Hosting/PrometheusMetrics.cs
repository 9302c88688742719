using System.Diagnostics.Metrics;
using System.Text;
using OpenTelemetry.Metrics;
using Orchestrator.NodeHost.Edge;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>The metrics that the daemon and the edge process collect, and the one endpoint that serves both.</summary>
static class PrometheusMetrics
{
    /// <summary>Well below a scraper's usual 10 s, so that a hung edge process does not cost the daemon's metrics.</summary>
    static readonly TimeSpan EdgeTimeout = TimeSpan.FromSeconds(5);

    /// <summary>For instruments whose labels have a few fixed values. The default preallocates 2,000 series each.</summary>
    const int FewSeries = 64;

    public static void AddPrometheusMetrics(this IServiceCollection services) =>
        services
            .AddOpenTelemetry()
            .WithMetrics(metrics =>
                metrics
                    .AddMeter(
                        "Orchestrator.*",
                        "Microsoft.AspNetCore.Hosting",
                        "Microsoft.AspNetCore.Server.Kestrel",
                        "System.Runtime"
                    )
                    .AddView(ViewOf)
                    .AddPrometheusExporter()
            );

    public static IEndpointConventionBuilder MapPrometheusMetrics(this WebApplication app, NodeSettings settings) =>
        app.MapPrometheusScrapingEndpoint(
            "/metrics",
            meterProvider: null,
            configureBranchedPipeline: pipeline =>
            {
                if (settings.Ingress is not null)
                    pipeline.Use(next => context => WithEdgeAsync(context, next, settings.DataDirectory));
            },
            optionsName: null
        );

    static MetricStreamConfiguration? ViewOf(Instrument instrument) =>
        instrument switch
        {
            // Paid for twice by every call, and it counts mostly streams that never end.
            { Name: "http.server.active_requests" } => MetricStreamConfiguration.Drop,
            { Name: "dotnet.exceptions" } => null,
            { Meter.Name: "System.Runtime" or "Orchestrator.Store" } => new() { CardinalityLimit = FewSeries },
            _ => null,
        };

    static async Task WithEdgeAsync(HttpContext context, RequestDelegate exporter, string dataDirectory)
    {
        var edge = await ScrapeEdgeAsync(context, dataDirectory);
        var body = context.Response.Body;
        using MemoryStream own = new();
        context.Request.Headers.AcceptEncoding = default; // the text is needed uncompressed
        context.Response.Body = own;
        try
        {
            await exporter(context);
            await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
        }
        finally
        {
            context.Response.Body = body;
        }

        context.Response.ContentLength = null;
        await context.Response.WriteAsync(
            MetricsText.Merge(Encoding.UTF8.GetString(own.ToArray()), edge),
            context.RequestAborted
        );
    }

    static async Task<string> ScrapeEdgeAsync(HttpContext context, string dataDirectory)
    {
        try
        {
            using var response = await ControlSocket.RequestAsync(
                dataDirectory,
                ControlSocket.Metrics + context.Request.Headers.Accept.ToString(),
                EdgeTimeout,
                context.RequestAborted
            );
            return response?.Text ?? ""; // it is being restarted, which the supervisor logs
        }
        catch (TimeoutException late)
        {
            context
                .RequestServices.GetRequiredService<Serilog.ILogger>()
                .Warning("/metrics lacks the ingress's metrics: {Problem}", late.Message);
            return "";
        }
    }
}
