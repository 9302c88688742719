using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;
using Orchestrator.NodeAgent.Contents;
using Orchestrator.Reconcile.Volumes;
using Orchestrator.Reconcile.Volumes.Inventory;
using Orchestrator.Reconcile.Volumes.Moves;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>Ends a volume whose claim is gone, unless a pod of that claim is still here: a node that was cut off may have one that the cluster has given up.</summary>
sealed class VolumeDiscard(Func<IEnumerable<Pod>> pods, ContentStore contents, VolumeStore volumes, VolumeGuard guard)
{
    /// <exception cref="InvalidOperationException">A pod has it.</exception>
    /// <exception cref="IOException">It can't be taken away.</exception>
    public Task ServeAsync(DiscardVolume request, CancellationToken cancel) => Task.Run(() => Serve(request), cancel);

    public Task ServeAsync(IdentifyVolumes request, CancellationToken cancel) => Task.Run(() => guard.Ledger.Identify(request), cancel);

    public void Serve(DiscardVolume request)
    {
        ResourceKey claim = new(PersistentVolumeClaim.KindName, request.Namespace, request.Claim);
        if (!request.OnlyTrashed && pods().FirstOrDefault(pod => Reclaim.MayMount(pod, claim, contents.Find(claim) as PersistentVolumeClaim, request.Name)) is { } user)
            throw new InvalidOperationException($"volume {request.Name} is in use by pod {user.Namespace}/{user.Name}");
        if (request.OnlyUnused && guard.IsUsed(request.Name) && volumes.Directories.Exists(request.Name))
            throw new InvalidOperationException(
                $"volume {request.Name} has been in use, though the cluster knows it as an unfinished copy. "
                    + "Was the cluster restored from a backup? Its files are kept until you remove them"
            );
        var told = request.Identity.Length > 0 ? VolumeIdentity.Parse(request.Identity) : null;
        var forGood = request.Purge || !guard.Ledger.HasTrash || told?.Ephemeral == true || VolumeSwitch.IsCopy(request.Claim);
        volumes.Directories.DeletePartial(request.Name);
        guard.Ledger.Discard(request.Name, told, forGood, request.OnlyTrashed, request.OnlyExpired);
        if (!volumes.Directories.Exists(request.Name)) guard.Forget(request.Name);
    }
}
