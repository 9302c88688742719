using Orchestrator.Model.Outcomes;
using Orchestrator.NodeAgent.Machine;
using Orchestrator.NodeAgent.Networking.Firewall;
using Orchestrator.NodeAgent.Supervision;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>Measures what runs out or expires on this machine, and what it exposes, whatever its roles.</summary>
sealed class LimitMonitor(NodeSettings settings, Membership membership, LoopSupervisor loops, TimeProvider clock)
    : BackgroundService
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(20);

    /// <summary>For this process to open its own ports.</summary>
    static readonly TimeSpan FirstInterval = TimeSpan.FromSeconds(3);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        loops.RunAsync("limit monitor", RunAsync, stoppingToken);

    async Task RunAsync(CancellationToken token)
    {
        MachineLimits limits = new(settings.Outcomes, settings.DataDirectory);
        ExposureScan exposure = new(settings.Outcomes, settings.Advertise, settings.LocalAddress, clock);
        for (var delay = FirstInterval; ; delay = Interval)
        {
            limits.Measure();
            if (!settings.Server) // a server's status has its certificate
            {
                var certificate = membership.Files.Current.Certificate;
                var (start, end) = (certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());
                settings
                    .Outcomes.For(LimitChecks.MachineCertificate)
                    .Measured((long)(clock.GetUtcNow() - start).TotalSeconds, (long)(end - start).TotalSeconds);
            }

            await Task.Delay(delay, clock, token);
            await exposure.MeasureAsync(token);
        }
    }
}
