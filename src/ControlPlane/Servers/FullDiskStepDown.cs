using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.State;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Servers;

/// <summary>A leader with a full disk rejects the whole cluster's writes, so it steps down if others can take over.</summary>
sealed partial class FullDiskStepDown(
    ClusterStore store,
    ServerProbes probes,
    TimeProvider clock,
    ILogger<FullDiskStepDown> log
) : ILeaderTask
{
    /// <summary>Well below the 10 s in which workloads usually must renew a leader lock.</summary>
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>Limits the elections if this server keeps winning them.</summary>
    static readonly TimeSpan Cooldown = TimeSpan.FromSeconds(30);

    long? _lastAttempt;

    /// <summary>Twice the minimum, so that disks that fill together don't pass the leadership around.</summary>
    public static bool HasQuorumWithSpace(IEnumerable<ServerProbe> servers, int voters, long minFreeBytes) =>
        servers.Count(each =>
            each is { IsVoter: true, Status: { Failure: "", Disk: { } disk } }
            && disk.AvailableBytes >= 2 * minFreeBytes
        )
        > voters / 2;

    public async Task RunAsync(Fence fence, CancellationToken token)
    {
        using PeriodicTimer timer = new(Interval, clock);
        while (await timer.WaitForNextTickAsync(token))
        {
            var isCoolingDown = _lastAttempt is { } last && clock.GetElapsedTime(last) < Cooldown;
            if (
                !isCoolingDown
                && store.Members.Count > 2
                && store.Disk?.AvailableBytes < store.MinFreeBytes
                && HasQuorumWithSpace(await probes.AllAsync(token), store.Members.Count, store.MinFreeBytes)
            )
                await StepDownAsync();
        }
    }

    async Task StepDownAsync()
    {
        _lastAttempt = clock.GetTimestamp();
        LogSteppingDown();

        // Not the leader's token: this server must stay out of the election after it has resigned.
        using CancellationTokenSource timeout = new(Cooldown, clock);
        try
        {
            await store.StepDownAsync(timeout.Token);
        }
        catch (Exception failure) // the caller logs nothing once the leadership is over
        {
            LogFailed(failure);
        }
    }

    [LoggerMessage(7953, LogLevel.Warning, "This server's disk is full; stepping down as the leader")]
    partial void LogSteppingDown();

    [LoggerMessage(7954, LogLevel.Warning, "Failed to step down as the leader")]
    partial void LogFailed(Exception failure);
}
