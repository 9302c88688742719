using Orchestrator.Cli.Connection;
using Orchestrator.Model.Storage;

namespace Orchestrator.Cli.Commands;

/// <summary>Names the volumes that the cluster loses with a node.</summary>
static class NodeVolumes
{
    /// <summary>Writes to standard error, and nothing for a node without volumes.</summary>
    public static async Task WarnAsync(ClusterConnection cluster, string node, CancellationToken token)
    {
        var all = await new Query("", "").FindAsync(
            cluster,
            new Target(Target.KindOf(PersistentVolume.KindName), null),
            token
        );
        var volumes = all.Cast<PersistentVolume>().Where(volume => volume.NodeName() == node).ToList();
        if (volumes.Count == 0)
            return;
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
            $"Their files are not deleted. Their pods wait until a node named {node} joins with them, or their claims are deleted."
        );
    }
}
