using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;
using Orchestrator.ServerCore;
using Orchestrator.ServerCore.Leading;
using Orchestrator.Store;

namespace Orchestrator.Volumes.Backups;

/// <summary>On the leader: scheduled whole-cluster backups, and the return of volumes after a restore.</summary>
sealed class ClusterBackupTask(
    ClusterStore store,
    RequestPipeline pipeline,
    INodeGateway nodes,
    IClusterTrust trust,
    StateBackups states,
    ControlPlaneOptions options,
    TimeProvider clock,
    ILogger<ClusterBackupTask> log
) : ILeaderTask
{
    const string Author = "backup controller";

    static readonly TimeSpan RecoveryInterval = TimeSpan.FromSeconds(1),
        StalledInterval = TimeSpan.FromSeconds(10),
        LongestWait = TimeSpan.FromMinutes(10);

    public async Task RunAsync(Fence fence, CancellationToken token)
    {
        VolumeCluster cluster = new(
            () => store.Current,
            (operations, cancel) => pipeline.WriteAsync(Author, fence, operations, cancel),
            (after, concerns, timeout, cancel) => store.ChangeAsync(after, concerns, timeout, clock, cancel),
            nodes,
            clock
        );
        using var running = CancellationTokenSource.CreateLinkedTokenSource(token);
        Task[] loops =
        [
            BackUpAndRecoverAsync(cluster, running.Token),
            new MountRecovery(cluster, trust.Open).RunAsync(running.Token),
        ];
        var ended = await Task.WhenAny(loops);
        await running.CancelAsync();
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ended;
    }

    async Task BackUpAndRecoverAsync(VolumeCluster cluster, CancellationToken token)
    {
        while (true)
        {
            // A volume that can't be restored must not stop the backups of all others.
            var recovery = await new VolumeRecovery(cluster, log).StepAsync(token);
            var wait =
                recovery is null ? LongestWait
                : recovery.Activity is null ? StalledInterval
                : RecoveryInterval;
            if (
                Repairs(store.Current, clock.GetUtcNow()).ToList() is [_, ..] repairs
                && await cluster.WriteAsync(repairs, token) is not Applied
            )
                wait = RecoveryInterval;
            var state = store.Current;
            if (
                recovery?.Activity is null
                && !state.IsCopy()
                && BackupSettings.Of(state) is { } settings
                && BackupProgress.Of(state, settings).NextRun(settings) - clock.GetUtcNow() is { } left
            )
            {
                if (left <= TimeSpan.Zero)
                {
                    await new BackupRun(cluster, states, settings, log).RunAsync(trust.Open, NetworkOptions(), token);
                    continue;
                }

                wait = left < wait ? left : wait;
            }

            await cluster.ChangeAsync(state.Revision, change => change.Key.Name == BackupSettings.Name, wait, token);
        }
    }

    /// <summary>Times from a clock that was ahead would suspend the schedule until then.</summary>
    internal static IEnumerable<Operation> Repairs(ClusterState state, DateTimeOffset now)
    {
        if (BackupSettings.Of(state) is not { } settings)
            yield break;
        if (StoredTimes.IsFuture(settings.Since, now))
            yield return state.Put(BackupSettings.Name, settings with { Since = now });
        var progress = BackupProgress.Of(state, settings);
        if (progress.Repaired(now) is var repaired && repaired != progress)
            yield return state.Put(BackupProgress.Name, repaired);
    }

    string NetworkOptions() =>
        (options.ClusterCidr == ControlPlaneOptions.UsualClusterCidr ? "" : $" --cluster-cidr {options.ClusterCidr}")
        + (options.Ipv6Prefix is { } prefix ? $" --ipv6-prefix {prefix}" : "")
        + (
            options.TunnelsAll ? " --vxlan-mode always"
            : options.TunnelFallback ? ""
            : " --vxlan-mode cross-subnet"
        );
}
