using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile;

/// <summary>Who belongs to whom.</summary>
static class Owners
{
    public static OwnerReference ReferenceTo(Resource owner) => new()
    {
        ApiVersion = owner.ApiVersion,
        Kind = owner.Kind,
        Name = owner.Name,
        Uid = owner.Metadata.Uid ?? "",
        Controller = true,
        BlockOwnerDeletion = true,
    };

    public static bool IsControlledBy(this Resource resource, Resource owner) =>
        resource.Metadata.Controller()?.Uid is { } uid && uid == owner.Metadata.Uid;

    /// <summary>The objects of a kind that an owner controls in its namespace, sorted by name.</summary>
    public static IEnumerable<T> ControlledBy<T>(this ClusterState state, string kind, Resource owner)
        where T : Resource => state.OwnedBy<T>(kind, owner.Metadata.Uid ?? "").Where(each => each.Namespace == owner.Namespace && each.IsControlledBy(owner));
}
