using Orchestrator.Model.Storage;

namespace Orchestrator.NodeAgent.Volumes;

/// <summary>The volume behind one claim of a pod, and its directory on this node.</summary>
/// <param name="Volume">Null if its object was deleted, or the servers do not send it.</param>
sealed record ClaimedVolume(
    string Name,
    string Path,
    PersistentVolumeClaim Claim,
    PersistentVolume? Volume,
    bool IsReadOnly
)
{
    public bool IsLocal => Volume?.Spec.Local is not null;
}
