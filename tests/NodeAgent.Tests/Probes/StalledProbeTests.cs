using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Orchestrator.Model.Pods;
using Orchestrator.NodeAgent.Containers;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Probes;

namespace Orchestrator.NodeAgent.Tests.Probes;

/// <summary>A node that stands still for a while does not take its pods out of service for that.</summary>
public sealed class StalledProbeTests
{
    [Theory]
    [InlineData(60, false)]
    [InlineData(180, true)]
    public async Task A_failure_that_comes_after_its_time_is_looked_at_again(int secondsOfTheFirstTry, bool succeeds)
    {
        FakeTimeProvider time = new();
        var tries = 0;
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        await using var app = builder.Build();
        app.Urls.Add("http://127.0.0.1:0");
        app.MapGet("/", () =>
        {
            if (tries++ > 0) return Results.Ok();
            time.Advance(TimeSpan.FromSeconds(secondsOfTheFirstTry));
            return Results.StatusCode(StatusCodes.Status503ServiceUnavailable);
        });
        await app.StartAsync();

        Probe probe = new() { HttpGet = new HttpGetAction { Port = new Uri(app.Urls.First()).Port }, TimeoutSeconds = 60 };
        ProbeRunner runner = new(new NetworkNamespace(null), new OciRuntime("/nowhere", "/nowhere"), time);
        var result = await runner.RunAsync(probe, new Container { Name = "main", Image = "x" }, "id", IPAddress.Loopback, CancellationToken.None);
        Assert.Equal(succeeds, result.Succeeded);
        Assert.Equal(succeeds ? 2 : 1, tries);
    }
}
