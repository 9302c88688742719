using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Reconcile.Garbage;

/// <summary>
/// One unit of garbage collection. Each reads only the objects that an index gives it, so a deletion costs as much as
/// it has dependents. Source: Kubernetes, "Garbage Collection".
/// </summary>
public abstract record GarbageTask
{
    /// <summary>What the task is about, for the log.</summary>
    public abstract string Subject { get; }

    /// <param name="nodeLease">How long a node may be silent.</param>
    public abstract Plan Reconcile(ClusterState state, DateTimeOffset now, TimeSpan nodeLease);

    /// <summary>Every task that may have something to do. The one full scan, for a new leader.</summary>
    public static IEnumerable<GarbageTask> All(ClusterState state)
    {
        var objects = state.Objects.Values.SelectMany(kind => kind.Values);
        var namespaces = objects.Select(each => each is Namespace ? each.Name : each.Namespace).Distinct();
        return
        [
            .. objects.Where(OwnerFinalizers.AreDue).Select(owner => new OwnerFinalizers(owner.Key)),
            .. objects
                .Where(each => UpstreamFinalizers.AreDue(state, each))
                .Select(each => new UpstreamFinalizers(each.Key)),
            .. objects
                .Where(FinishedObjects.Counts)
                .Select(each => new FinishedObjects(each.Key.Kind, each.Namespace))
                .Distinct(),
            .. state.OwnerUids().Select(uid => new Dependents(uid)),
            .. namespaces.Where(name => NamespaceContent.IsDue(state, name)).Select(name => new NamespaceContent(name)),
            .. state
                .NodesWithPods()
                .Where(name => RemovedNodePods.AreDue(state, name))
                .Select(name => new RemovedNodePods(name)),
        ];
    }

    /// <summary>The tasks that a change may have given something to do.</summary>
    /// <param name="state">The state at the change or later.</param>
    public static IEnumerable<GarbageTask> Concerned(Change change, ClusterState state) =>
        FinishedObjects.Counts(change.After) && !FinishedObjects.Counts(change.Before)
            ? OfLifecycle(change, state).Append(new FinishedObjects(change.Key.Kind, change.Key.Namespace))
            : OfLifecycle(change, state);

    static IEnumerable<GarbageTask> OfLifecycle(Change change, ClusterState state) =>
        change is { Before: { } before, After: { } after } && HasSameLifecycle(before, after)
            ? []
            : OfOwnership(change, state).Concat(OfPlace(change, state));

    static IEnumerable<GarbageTask> OfOwnership(Change change, ClusterState state)
    {
        var resource = (change.After ?? change.Before)!; // a change has at least one side
        var isGoing = change.After is null || OwnerFinalizers.WaitsForDependents(resource);
        if (isGoing && resource.Metadata.Uid is { } uid && state.OwnedBy(uid).Any())
            yield return new Dependents(uid);

        if (resource is Job && (change.After is null || resource.Metadata.DeletionTimestamp is not null))
        {
            foreach (var pod in state.OwnedBy(resource.Metadata.Uid ?? "").Where(each => each.AwaitsFinalizers()))
                yield return new UpstreamFinalizers(pod.Key);
        }

        if (change.After is { } after)
        {
            if (OwnerFinalizers.AreDue(after))
                yield return new OwnerFinalizers(after.Key);
            if (UpstreamFinalizers.AreDue(state, after))
                yield return new UpstreamFinalizers(after.Key);
            foreach (var reference in after.Metadata.OwnerReferences)
            {
                if (state.OwnerOf(after, reference) is not { } owner || OwnerFinalizers.WaitsForDependents(owner))
                    yield return new Dependents(reference.Uid);
            }
        }

        foreach (var reference in change.Before?.Metadata.OwnerReferences ?? [])
        {
            if (state.OwnerOf(resource, reference) is { } owner && OwnerFinalizers.AreDue(owner))
                yield return new OwnerFinalizers(owner.Key);
        }
    }

    static IEnumerable<GarbageTask> OfPlace(Change change, ClusterState state)
    {
        var home = change.Key.Kind == Namespace.KindName ? change.Key.Name : change.Key.Namespace;
        if (NamespaceContent.IsDue(state, home))
            yield return new NamespaceContent(home);

        var node = change.Key.Kind == Node.KindName ? change.Key.Name : (change.After as Pod)?.Spec.NodeName;
        if (node is not null && RemovedNodePods.AreDue(state, node))
            yield return new RemovedNodePods(node);
    }

    // Most changes are status updates, which leave the lists of the metadata the same instances.
    static bool HasSameLifecycle(Resource before, Resource after) =>
        ReferenceEquals(before.Metadata.OwnerReferences, after.Metadata.OwnerReferences)
        && ReferenceEquals(before.Metadata.Finalizers, after.Metadata.Finalizers)
        && before.Metadata.DeletionTimestamp == after.Metadata.DeletionTimestamp
        && before.AwaitsFinalizers() == after.AwaitsFinalizers()
        && (before as Namespace)?.Spec.HasForeignFinalizers() == (after as Namespace)?.Spec.HasForeignFinalizers()
        && (before as Pod)?.Spec.NodeName == (after as Pod)?.Spec.NodeName;
}
