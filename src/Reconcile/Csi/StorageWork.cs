using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;

namespace Orchestrator.Reconcile.Csi;

/// <summary>Which changes wake the controllers of external and ephemeral volumes.</summary>
static class StorageWork
{
    public static IEnumerable<Work> All(ClusterState state) =>
        state
            .All<PersistentVolume>(PersistentVolume.KindName)
            .Where(volume => volume.IsExternal())
            .Select(volume => volume.Name)
            .Union(state.All<Resource>(VolumeAttachment.StorageName).Select(each => new VolumeAttachment(each).Volume))
            .Select(Attaching)
            .Concat(state.All<Pod>(Pod.KindName).Where(EphemeralClaims.AreIn).Select(Claiming));

    public static IEnumerable<Work> Concerned(Change change, ClusterState state) =>
        (change.After ?? change.Before) switch
        {
            Pod { Spec.Volumes.Count: > 0 } pod => ExternalStorage
                .VolumesOf(pod, state)
                .Select(volume => Attaching(volume.Name))
                .Concat(change.Before is null && EphemeralClaims.AreIn(pod) ? [Claiming(pod)] : []),
            PersistentVolumeClaim claim => OfClaim(claim, isGone: change.After is null, state),
            PersistentVolume volume when volume.IsExternal() => [Attaching(volume.Name)],
            Node node => VolumeAttachment
                .OnNode(state, node.Name)
                .Select(each => each.Volume)
                .Concat(IsRelabelledOrTainted(change) ? VolumesOn(state, node) : [])
                .Select(Attaching),
            Unstructured stored when change.Key.Kind == VolumeAttachment.StorageName =>
            [
                Attaching(new VolumeAttachment(stored).Volume),
            ],
            Unstructured when change.Key.Kind is CsiDriver.StorageName or CsiNode.StorageName => WithClaims(state),
            Namespace home when home.Annotation(DataOwners.Inherit) != change.Before?.Annotation(DataOwners.Inherit) =>
                state
                    .In<PersistentVolumeClaim>(PersistentVolumeClaim.KindName, home.Name)
                    .Select(claim => new Work(Controller.Claims, claim.Namespace, claim.Name)),
            Record when change.Key.Name.StartsWith(ClusterVersion.RecordPrefix, StringComparison.Ordinal) => WithClaims(
                state
            ),
            _ => [],
        };

    static IEnumerable<Work> OfClaim(PersistentVolumeClaim claim, bool isGone, ClusterState state)
    {
        if (claim.Spec.VolumeName is { } name && ExternalStorage.VolumeOf(claim, state.Find) is not null)
            yield return Attaching(name);
        if (!isGone)
            yield break;
        foreach (var pod in state.In<Pod>(Pod.KindName, claim.Namespace).Where(EphemeralClaims.AreIn))
        {
            if (pod.Claims().Contains(claim.Key))
                yield return Claiming(pod);
        }
    }

    static bool IsRelabelledOrTainted(Change change) =>
        change is not { Before: Node was, After: Node node }
        || !ReferenceEquals(was.Metadata.Labels, node.Metadata.Labels)
        || node.Spec.Taints.Any(each => each.Key == Attachments.OutOfService);

    static IEnumerable<string> VolumesOn(ClusterState state, Node node) =>
        state.PodsOn(node.Name).SelectMany(pod => ExternalStorage.VolumesOf(pod, state)).Select(each => each.Name);

    static IEnumerable<Work> WithClaims(ClusterState state) =>
        All(state)
            .Concat(
                state
                    .All<PersistentVolumeClaim>(PersistentVolumeClaim.KindName)
                    .Where(claim => claim.Status.Phase != ClaimPhase.Bound)
                    .Select(claim => new Work(Controller.Claims, claim.Namespace, claim.Name))
            );

    static Work Attaching(string volume) => new(Controller.Attachments, "", volume);

    static Work Claiming(Pod pod) => new(Controller.EphemeralClaims, pod.Namespace, pod.Name);
}
