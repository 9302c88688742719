using Orchestrator.Contracts.Native;

namespace Orchestrator.NodeHost.Hosting;

/// <summary>Tells the machine's shutdown from a restart of orchd. Both send SIGTERM, and only the first stops pods.</summary>
sealed class HostShutdown(NodeSettings settings)
{
    /// <summary>In the run directory. An init system other than systemd creates it before it sends the signal.</summary>
    const string Marker = "shutdown";

    /// <summary>More than all stages of stopping pods take.</summary>
    public static readonly TimeSpan StopPodsTimeout = TimeSpan.FromMinutes(27);

    static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);

    /// <summary>For sessions, the silo and the log to end in turn.</summary>
    static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(30);

    volatile bool _stopsPods;

    /// <summary>Runs a daemon, and gives it up if it has not ended in time after its signal.</summary>
    public async Task<int> LimitStopAsync(Task<int> daemon, CancellationToken signal)
    {
        const int Terminated = 143;
        await Task.WhenAny(daemon, Task.Delay(Timeout.Infinite, signal));
        await Task.WhenAny(
            daemon,
            Task.Delay(StopTimeout + (settings.DrainPatience ?? TimeSpan.Zero), CancellationToken.None)
        );
        if (_stopsPods)
            await Task.WhenAny(daemon, Task.Delay(StopPodsTimeout, CancellationToken.None));
        return daemon.IsCompleted ? await daemon : Terminated;
    }

    /// <summary>Consumes the marker, so it is asked once.</summary>
    public async Task<bool> IsDueAsync(Serilog.ILogger log)
    {
        var marker = Path.Combine(settings.RunDirectory, Marker);
        if (!File.Exists(marker))
            return await IsSystemdStoppingAsync(log);
        File.Delete(marker);
        return true;
    }

    public async Task StopPodsAsync(AgentHost agent, Serilog.ILogger log)
    {
        _stopsPods = true;
        ServiceSocket.Tell($"EXTEND_TIMEOUT_USEC={(long)StopPodsTimeout.TotalMicroseconds}\nSTATUS=stopping pods");
        log.Information("The machine is shutting down: stopping its pods");
        await agent.StopPodsAsync();
    }

    static async Task<bool> IsSystemdStoppingAsync(Serilog.ILogger log)
    {
        if (!Directory.Exists("/run/systemd/system")) // sd_booted(3)
            return false;
        try
        {
            return (
                    await ExternalProgram.RunAsync(["systemctl", "is-system-running"], QueryTimeout, default)
                ).StandardOutput == "stopping";
        }
        catch (Exception e) when (e is IOException or TimeoutException)
        {
            log.Warning("Pods keep running, because `systemctl is-system-running` failed: {Problem}", e.Message);
            return false;
        }
    }
}
