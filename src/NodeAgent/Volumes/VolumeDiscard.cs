using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.Reconcile.Volumes;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>Ends a volume whose claim is gone, unless a pod of that claim is still here: a node that was cut off may have one that the cluster has given up.</summary>
sealed class VolumeDiscard(Func<IEnumerable<Pod>> pods, ContentStore contents, VolumeStore volumes, VolumeGuard guard)
{
    /// <exception cref="InvalidOperationException">A pod has it.</exception>
    /// <exception cref="IOException">It can't be taken away.</exception>
    public Task ServeAsync(DiscardVolume request, CancellationToken cancel) => Task.Run(() =>
    {
        ResourceKey claim = new(PersistentVolumeClaim.KindName, request.Namespace, request.Claim);
        if (pods().FirstOrDefault(pod => Reclaim.Uses(pod, claim, contents.ClaimMade(claim))) is { } user)
            throw new InvalidOperationException($"volume {request.Name} is in use by pod {user.Namespace}/{user.Name}");
        if (request.OnlyUnused && guard.IsUsed(request.Name) && volumes.Directories.Exists(request.Name))
            throw new InvalidOperationException(
                $"volume {request.Name} has been in use, though the cluster knows it as an unfinished copy. "
                    + "Was the cluster restored from a backup? Its files are kept until you remove them"
            );
        volumes.Directories.Delete(request.Name);
        guard.Forget(request.Name);
    }, cancel);
}
