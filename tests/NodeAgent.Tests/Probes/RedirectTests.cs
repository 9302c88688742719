using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Probes;

namespace Orchestrator.NodeAgent.Tests.Probes;

public sealed class RedirectTests
{
    [Theory]
    [InlineData("/well", true)]
    [InlineData("/ill", false)]
    [InlineData("/", false)]
    [InlineData("http://127.0.0.2:1/", true)]
    public async Task A_probe_follows_a_redirect_only_within_its_pod_and_not_for_ever(string to, bool succeeds)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        await using var app = builder.Build();
        app.MapGet("/", () => Results.Redirect(to));
        app.MapGet("/well", () => "well");
        app.MapGet("/ill", () => Results.StatusCode(503));
        await app.StartAsync();

        Probe probe = new() { HttpGet = new HttpGetAction { Port = new Uri(app.Urls.First()).Port }, TimeoutSeconds = 60 };
        ProbeRunner runner = new(new NetworkNamespace(null), new OciRuntime("/nowhere", "/nowhere"), TimeProvider.System);
        Assert.Equal(succeeds, (await runner.RunAsync(probe, new Container { Name = "main", Image = "x" }, "id", IPAddress.Loopback, CancellationToken.None)).Succeeded);
    }
}
