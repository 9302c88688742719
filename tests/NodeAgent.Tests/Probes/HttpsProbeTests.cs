using System.Net;
using System.Net.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Probes;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Probes;

public sealed class HttpsProbeTests
{
    [Fact]
    public async Task Any_certificate_will_do_and_none_has_the_agent_fetch_anything()
    {
        using var bait = new BaitCertificate();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(new TlsHandshakeCallbackOptions
        {
            OnConnection = _ => ValueTask.FromResult(new SslServerAuthenticationOptions { ServerCertificateContext = bait.Context }),
        })));
        await using var app = builder.Build();
        app.MapGet("/", () => "well");
        await app.StartAsync();

        Probe probe = new() { HttpGet = new HttpGetAction { Port = new Uri(app.Urls.First()).Port, Scheme = UriScheme.HTTPS }, TimeoutSeconds = 60 };
        ProbeRunner runner = new(new NetworkNamespace(null), new OciRuntime("/nowhere", "/nowhere"), TimeProvider.System);
        var result = await runner.RunAsync(probe, new Container { Name = "main", Image = "x" }, "id", IPAddress.Loopback, CancellationToken.None);

        Assert.True(result.Succeeded);
        Assert.False(bait.WasTaken);
    }
}
