using Microsoft.Extensions.Logging;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ControlPlane.Volumes;
using Orchestrator.Model.State;
using Orchestrator.Store;

namespace Orchestrator.ControlPlane.Backups;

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
        while (true)
        {
            // A volume that can't be restored must not stop the backups of all others.
            var recovery = await new VolumeRecovery(cluster, log).StepAsync(token);
            var wait =
                recovery is null ? LongestWait
                : recovery.Activity is null ? StalledInterval
                : RecoveryInterval;
            var state = store.Current;
            if (
                recovery?.Activity is null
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

    string NetworkOptions() =>
        (options.ClusterCidr == ControlPlaneOptions.UsualClusterCidr ? "" : $" --cluster-cidr {options.ClusterCidr}")
        + (options.Ipv6Prefix is { } prefix ? $" --ipv6-prefix {prefix}" : "")
        + (
            options.TunnelsAll ? " --vxlan-mode always"
            : options.TunnelFallback ? ""
            : " --vxlan-mode cross-subnet"
        );
}
