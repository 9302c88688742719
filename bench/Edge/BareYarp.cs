using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Yarp.ReverseProxy.Configuration;

namespace Orchestrator.Bench;

/// <summary>The library below our ingress by itself, with its defaults, one route and no log.</summary>
static class BareYarp
{
    public const string Command = "yarp";

    public const int Port = 8084,
        TlsPort = 8484;

    /// <param name="directory">Has the certificate and its key.</param>
    public static Task RunAsync(string directory, string backend)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        var certificate = X509Certificate2.CreateFromPemFile($"{directory}/cert.pem", $"{directory}/key.pem");
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, Port);
            kestrel.Listen(IPAddress.Loopback, TlsPort, listen => listen.UseHttps(certificate));
        });
        RouteConfig route = new()
        {
            RouteId = "all",
            ClusterId = "pods",
            Match = new() { Path = "/{**rest}" },
        };
        ClusterConfig pods = new()
        {
            ClusterId = "pods",
            Destinations = new Dictionary<string, DestinationConfig>
            {
                ["one"] = new() { Address = $"http://{backend}/" },
            },
        };
        builder.Services.AddReverseProxy().LoadFromMemory([route], [pods]);
        var app = builder.Build();
        app.MapReverseProxy();
        return app.RunAsync();
    }
}
