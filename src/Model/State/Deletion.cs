using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Storage;

namespace Orchestrator.Model.State;

/// <summary>
/// What a delete does to an object, for any caller: it is removed, or marked until nothing holds it any more. Content holds
/// a namespace, a pod its claims, a claim its volume, the grace period a pod, and finalizers anything.
/// </summary>
public static class Deletion
{
    /// <summary>The finalizer that keeps an owner until its dependents are deleted.</summary>
    public const string ForegroundFinalizer = "foregroundDeletion";

    /// <summary>The finalizer that keeps an owner until its dependents no longer refer to it.</summary>
    public const string OrphanFinalizer = "orphan";

    /// <summary>The object after the delete: null if it is removed, and the same instance if nothing changes.</summary>
    public static Resource? Apply(ClusterState state, Resource stored, Delete delete, DateTimeOffset now)
    {
        if (IsInUse(state, stored, delete))
            return stored.Metadata.DeletionTimestamp is null ? Marked(stored, now, graceSeconds: null) : stored;

        if (stored is Pod pod && IsOnNode(pod) && delete.GraceSeconds != 0)
        {
            // Clamped, because no server may fail to apply a command.
            var grace = Math.Clamp(delete.GraceSeconds ?? pod.Spec.GraceSeconds(), 0, int.MaxValue);
            var until = now.AddSeconds(grace);
            return pod.Metadata.DeletionTimestamp <= until ? pod : Marked(pod, until, grace); // may only be shortened
        }

        if (stored.Metadata.Finalizers.Count == 0)
            return null;
        if (stored.AwaitsFinalizers())
            return stored;
        var held = Marked(stored, stored.Metadata.DeletionTimestamp is { } marked && marked < now ? marked : now, 0);
        return held is Pod placed && IsOnNode(placed) ? Failed(placed, now) : held;
    }

    /// <summary>
    /// Whether only its finalizers keep a deleted object in the store. Such a pod has ended and holds nothing of its node
    /// but its name.
    /// </summary>
    public static bool AwaitsFinalizers(this Resource resource) =>
        resource.Metadata is { Finalizers.Count: > 0, DeletionTimestamp: not null, DeletionGracePeriodSeconds: 0 }
        && !(resource is Pod pod && IsOnNode(pod)); // a grace period of 0 in its spec does not mean that it has stopped

    /// <summary>Whether an update took away the last thing that held a deleted object.</summary>
    public static bool IsFinalized(ClusterState state, Resource before, Resource after) =>
        before.AwaitsFinalizers()
        && after.Metadata.Finalizers.Count == 0
        && !IsInUse(state, after, Delete.Asked(after.Key));

    static bool IsOnNode(Pod pod) => pod.Spec.NodeName is not null && !pod.IsTerminal();

    // Without finalizers it would be gone now. Its node may never report again, so its resources are released here.
    static Pod Failed(Pod pod, DateTimeOffset now)
    {
        var unready = new Condition
        {
            Type = PodConditions.Ready,
            Status = ConditionStatus.False,
            Reason = "PodFailed",
            LastTransitionTime = now,
        };
        return pod with
        {
            Status = pod.Status with { Phase = PodPhase.Failed, Conditions = pod.Status.Conditions.With(unready) },
        };
    }

    static bool IsInUse(ClusterState state, Resource stored, Delete delete) =>
        stored switch
        {
            // Its content goes first, so that no new namespace of the name finds what is left of the old one.
            Namespace home => state.IsInUse(home.Name) || home.Spec.HasForeignFinalizers(),
            PersistentVolumeClaim claim => claim.IsInUse(state),
            PersistentVolume volume => delete.OnceReleased == true
                && VolumeChoice.PhaseOf(state, volume) == VolumePhase.Bound,
            _ => false,
        };

    static Resource Marked(Resource stored, DateTimeOffset time, long? graceSeconds)
    {
        var marked = stored with
        {
            Metadata = stored.Metadata with { DeletionTimestamp = time, DeletionGracePeriodSeconds = graceSeconds },
        };
        return marked is Namespace home
            ? home with
            {
                Status = home.Status with { Phase = Namespace.Terminating },
            }
            : marked;
    }
}
