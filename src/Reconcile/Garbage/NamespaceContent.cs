using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Garbage;

/// <summary>Deletes what is in a namespace that is terminating or gone, and then the namespace.</summary>
public sealed record NamespaceContent(string Name) : GarbageTask
{
    public override string Subject => $"namespace {Name}";

    public override Plan Reconcile(ClusterState state, DateTimeOffset now, TimeSpan nodeLease)
    {
        if (!IsDue(state, Name))
            return Plan.Nothing;
        var home = state.Find(new ResourceKey(Namespace.KindName, "", Name));
        if (!state.IsInUse(Name))
            return home is null || home.AwaitsFinalizers() ? Plan.Nothing : Deleting(home, "nothing is left in it");

        // What is already being deleted waits for its node, its pods or its finalizers.
        var because = $"namespace {Name} is {(home is null ? "gone" : "being deleted")}";
        var content = state.Objects.Keys.SelectMany(kind => state.In<Resource>(kind, Name));
        return PlanBatch.Combine(
            content.Where(each => each.Metadata.DeletionTimestamp is null).Select(each => Deleting(each, because)),
            now
        );
    }

    internal static bool IsDue(ClusterState state, string name) =>
        name.Length > 0 && state.Find<Namespace>(Namespace.KindName, "", name)?.IsBeingDeleted() != false;

    static Plan Deleting(Resource resource, string because) =>
        new([new Delete(resource.Key, resource.Metadata.Uid)], $"{resource.Key}: {because}");
}
