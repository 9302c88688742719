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

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        loops.RunAsync("limit monitor", RunAsync, stoppingToken);

    async Task RunAsync(CancellationToken token)
    {
        MachineLimits limits = new(settings.Outcomes, settings.DataDirectory);
        ExposureScan exposure = new(settings.Outcomes, settings.Advertise, settings.LocalAddress, clock);
        while (true)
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

            await exposure.MeasureAsync(token);
            await Task.Delay(Interval, clock, token);
        }
    }
}
