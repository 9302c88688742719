using Microsoft.Extensions.Hosting;

namespace Orchestrator.NodeAgent.Supervision;

/// <summary>For a web host inside a loop. The default lifetime would handle SIGTERM, which is the daemon's job.</summary>
sealed class NoSignals : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
