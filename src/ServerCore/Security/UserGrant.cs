using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.PodSecurity;
using Orchestrator.ApiServer.Rbac;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;

namespace Orchestrator.ServerCore.Security;

/// <summary>What adding a user writes. Rights belong to a name, so all certificates of that name have the same. Pure.</summary>
/// <param name="User">Before the new certificate is issued.</param>
/// <param name="Warning">That the namespace is now confined, or that the user can take over a node; null for neither.</param>
sealed record UserGrant(UserRecord User, IReadOnlyList<Operation> Operations, string? Warning)
{
    /// <exception cref="ApiException">It would widen a credential, or the namespace can't confine the user.</exception>
    public static UserGrant Decide(ClusterState state, AddUserRequest request, DateTimeOffset now)
    {
        var (name, user) = (request.Name, UserRecord.ForIssuing(state, request.Name));
        var present = UserBindings.Direct(state, name).ToList();
        List<Resource> stale = [];
        if (user.Home?.IsGone(state, name) == true)
        {
            // The name passes to someone else, who must not bring the old certificates back to life.
            user = user.Revoked();
            stale.AddRange(present.Where(each => each.IsOurs).Select(each => each.Binding));
            present.RemoveAll(each => each.IsOurs);
        }

        var wanted = request
            .Roles.Select(role => UserBindings.For(state, name, role, request.Namespace))
            .Concat(request.ClusterRoles.Select(role => UserBindings.For(state, name, role, "")))
            .DistinctBy(each => each.Key)
            .ToList();
        var isInUse = user.Expires > now;
        if (isInUse && wanted.Find(binding => !present.Exists(each => each.Binding.Key == binding.Key)) is { } added)
            throw Conflict(
                $"user {name} already has a certificate, which would also get the role {UserBindings.RoleText(added)}; "
                    + $"choose another name, or run `orch user revoke {name}` and add the user with all roles at once"
            );

        var home = HomeOf(state, request);
        var elsewhere = present.Find(each =>
            each.Binding.Namespace != request.Namespace
            && !each.IsForBaseImages
            && !IsInCopyOfHome(each, user, request.Namespace)
            && !wanted.Exists(binding => binding.Key == each.Binding.Key)
        );
        if (home is not null && request.Roles.Count > 0 && elsewhere is not null)
            throw Conflict(
                $"the name {name} has the role {UserBindings.RoleText(elsewhere.Binding)}, so this user would not stay in {home.Name}; "
                    + $"choose another name, such as {home.Name}-{name}"
            );

        // Adding a role takes none away, so the new certificate would not be limited.
        if (
            request.Roles.Contains(PreviewRights.Role)
            && present.Find(each => !wanted.Exists(binding => binding.Key == each.Binding.Key)) is { } more
        )
            throw Conflict(
                $"the name {name} has the role {UserBindings.RoleText(more.Binding)}, so this user would not be limited to previews; "
                    + $"choose another name, or run `orch user revoke {name}`"
            );

        if (!isInUse && (request.Roles.Count > 0 || user.Home is null))
            user = user with { Home = home is null ? UserHome.None : new(home.Name, $"{DataOwners.IdOf(home)}") };
        if (user.Home is { Name: not "" } own)
            wanted = wanted.ConvertAll(each => each.Namespace == own.Name ? UserBindings.OwnedBy(each, own.Uid) : each);
        List<Operation> operations =
        [
            .. stale.ExceptBy(wanted.Select(each => each.Key), each => each.Key).Select(each => new Delete(each.Key)),
            .. wanted.Select(each => state.Find(each.Key) is null ? new Create(each) : (Operation)new Update(each)),
        ];

        var bound = wanted.Aggregate(state, (all, each) => all.With(each));
        Caller caller = new(name, [.. request.Groups]);
        if (home is not null && UnconfinedUsers.Confine(bound, caller, home) is { } confined)
        {
            operations.Add(new Update(confined));
            return new(user, operations, $"namespace {home.Name} now enforces the Pod Security level baseline");
        }

        return new(user, operations, UnconfinedUsers.Warning(bound, caller, request.Namespace));
    }

    /// <summary>A restore under another name copies the bindings, which must not keep a user from being renewed.</summary>
    static bool IsInCopyOfHome(UserBinding binding, UserRecord user, string @namespace) =>
        user.Home is { } home
        && home.Name == @namespace
        && binding.Binding.Namespace.Length > 0
        && UserBindings.OwnerUidOf(binding.Binding) == home.Uid;

    static Namespace? HomeOf(ClusterState state, AddUserRequest request) =>
        request.Namespace.Length == 0
            ? null
            : state.Find<Namespace>(Namespace.KindName, "", request.Namespace)
                ?? throw new ApiException(404, "NotFound", $"namespace {request.Namespace} not found; create it first");

    static ApiException Conflict(string message) => new(409, "AlreadyExists", message);
}
