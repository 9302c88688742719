using Grpc.Core;
using Orchestrator.Cli.Connection;
using Orchestrator.Contracts;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;

namespace Orchestrator.Cli.Commands.Nodes;

/// <summary>Names the volumes that the cluster loses with a node.</summary>
static class NodeVolumes
{
    /// <summary>Says that an evicted pod will wait for its node, because a volume of it is there.</summary>
    public static async Task WarnOfPinnedAsync(ClusterConnection cluster, Pod pod, CancellationToken token)
    {
        foreach (var key in pod.IsTerminal() ? [] : pod.Spec.Claims(pod.Namespace))
        {
            try
            {
                var claim = (await cluster.ReadAsync(key, token)).ToResource<PersistentVolumeClaim>();
                if (claim.NodeName() is { } node && PersistentVolume.IsProvisioned(claim.Spec.VolumeName ?? ""))
                    await Console.Error.WriteLineAsync(
                        $"warning: pod {pod.Namespace}/{pod.Name} can't run elsewhere while claim {claim.Name} is on "
                            + $"{node}; drain with --move-volumes to move it"
                    );
            }
            catch (RpcException e) when (e.StatusCode is StatusCode.NotFound or StatusCode.PermissionDenied)
            {
                // A drain needs no right to read claims.
            }
        }
    }

    /// <summary>Writes to standard error. False for a node without volumes.</summary>
    public static async Task<bool> WarnAsync(ClusterConnection cluster, string node, CancellationToken token)
    {
        var all = await new Query("", "").FindAsync(
            cluster,
            new Target(Target.KindOf(PersistentVolume.KindName), null),
            token
        );
        var volumes = all.Cast<PersistentVolume>()
            .Where(volume => volume.NodeName() == node && !volume.IsStandby())
            .ToList();
        if (volumes.Count > 0)
            await ListAsync(volumes, node);
        List<string> hints = [];
        foreach (var care in CliModules.All.OfType<IVolumeCare>())
            hints.AddRange(await care.RestoreHintsAsync(cluster, node, token));
        foreach (var hint in hints)
            await Console.Error.WriteLineAsync(TerminalText.Line(hint));
        return volumes.Count + hints.Count > 0;
    }

    static async Task ListAsync(List<PersistentVolume> volumes, string node)
    {
        await Console.Error.WriteLineAsync($"warning: these volumes exist only on node {node} and are lost with it:");
        foreach (var volume in volumes)
        {
            var claim = volume.Spec.ClaimRef is { } reference
                ? $"claim {reference.Namespace}/{reference.Name}"
                : "no claim";
            var path = volume.Spec.Local?.Path
                ?? volume.Spec.HostPath?.Path
                ?? $"agent/claims/{volume.Name} in the data directory";
            await Console.Error.WriteLineAsync($"  {volume.Name} ({volume.Status.Phase}, {claim}): {path}");
        }

        await Console.Error.WriteLineAsync(
            $"Their files are not deleted. Their pods wait until a node named {node} joins with them, or their claims are restored or deleted."
        );
    }
}
