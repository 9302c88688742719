using Orchestrator.ApiServer.Pipeline;
using Orchestrator.ApiServer.Rbac;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile;
using Orchestrator.Store;

namespace Orchestrator.ServerCore.Security;

/// <summary>The namespace that a user was made for. The user's certificates work only while that very namespace exists.</summary>
sealed record UserHome(string Name, string Uid)
{
    /// <summary>For a user who was not made for one namespace.</summary>
    public static UserHome None { get; } = new("", "");

    /// <summary>A restore into a new namespace of the name brings the user's binding back, with the old uid.</summary>
    public bool IsGone(ClusterState state, string user) =>
        Name.Length > 0
        && DataOwners.IdOf(state, Name) != Uid
        && !UserBindings.Direct(state, user, Name).Any(each => UserBindings.OwnerUidOf(each.Binding) == Uid);
}

/// <summary>Gives each user of an earlier release, or of a signing request, the home that its bindings show.</summary>
sealed class UserHomeMigration(ClusterStore store, RequestPipeline pipeline, TimeProvider clock)
    : ReconcileTask("user-migration", store, pipeline, clock)
{
    protected override bool Concerns(Change change) => UserRecord.Is(change.Key) || Peering.ServerInfo.Is(change.Key);

    protected override IEnumerable<Operation> Decide(ClusterState state, Ids ids) => Plan(state);

    internal static IEnumerable<Operation> Plan(ClusterState state)
    {
        if (!ClusterVersion.IsCurrent(state))
            yield break;
        foreach (var user in UserRecord.All(state).Where(each => each is { Home: null, Expires: not null }))
        {
            var bindings = UserBindings.Direct(state, user.Name).Where(each => !each.IsForBaseImages).ToList();
            var home =
                bindings.Exists(each => each.IsOurs)
                && bindings.Select(each => each.Binding.Namespace).Distinct().ToList() is [var only]
                && DataOwners.IdOf(state, only) is { } uid
                    ? new UserHome(only, uid)
                    : UserHome.None;
            foreach (var own in bindings.Where(each => each.IsOurs && home != UserHome.None))
                yield return new Update(UserBindings.OwnedBy(own.Binding, home.Uid));
            yield return (user with { Home = home }).Put(state);
        }
    }
}
