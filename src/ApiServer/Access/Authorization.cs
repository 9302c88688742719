using Orchestrator.ApiMachinery.Errors;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Access;

/// <summary>Decides by RBAC whether a caller may make a request. What no rule allows is denied.</summary>
public static class Authorization
{
    public static bool Allows(ClusterState state, Caller caller, RequestAttributes access) =>
        caller.IsAdministrator || IsPublic(access) || GrantFor(state, caller, access) is not null;

    /// <summary>The same, as if this ClusterRole were not bound in the whole cluster.</summary>
    public static bool AllowsWithout(string role, ClusterState state, Caller caller, RequestAttributes access) =>
        caller.IsAdministrator
        || RbacPolicy
            .GrantsTo(state, caller, access.Namespace)
            .Where(grant => grant.Binding.Namespace.Length > 0 || grant.Role.Name != role)
            .Any(grant => Allows(state, grant, access));

    /// <summary>Also notes the decision in the request's audit event.</summary>
    /// <exception cref="ApiException">401 or 403.</exception>
    public static void Require(ClusterState state, Caller caller, RequestAttributes access)
    {
        var allowed = Allows(state, caller, access);
        caller.Audit?.Decided(access, allowed);
        if (!allowed)
            throw caller.IsAnonymous
                ? Unauthorized("Unauthorized")
                : Forbidden(access, $"User \"{caller.Name}\" cannot {access}");
        if (!caller.IsAdministrator)
            caller.Held?.Add(state, caller, access);
    }

    public static ApiException Unauthorized(string message) => new(401, "Unauthorized", message);

    public static ApiException Forbidden(RequestAttributes access, string why)
    {
        if (access.Path is not null)
            return new(403, "Forbidden", $"forbidden: {why}");
        if (access == RequestAttributes.Everything)
            return new(403, "Forbidden", $"forbidden: this needs the role cluster-admin: {why}");
        var resource = access.Group.Length == 0 ? access.Resource : $"{access.Resource}.{access.Group}";
        return new(
            403,
            "Forbidden",
            $"{resource}{(access.Name.Length == 0 ? "" : $" \"{access.Name}\"")} is forbidden: {why}"
        )
        {
            Subject = (access.Group, access.Resource, access.Name),
        };
    }

    /// <summary>Whether a binding of the cluster or of its namespace names a service account itself, and not just its groups.</summary>
    public static bool IsBound(ClusterState state, string @namespace, string account) =>
        RbacPolicy
            .GrantsTo(state, Caller.ServiceAccount(@namespace, account), @namespace)
            .Any(grant => grant.Subject.Kind == "User");

    internal static RbacPolicy.Grant? GrantFor(ClusterState state, Caller caller, RequestAttributes access) =>
        RbacPolicy.GrantsTo(state, caller, access.Namespace).FirstOrDefault(grant => Allows(state, grant, access));

    static bool Allows(ClusterState state, RbacPolicy.Grant grant, RequestAttributes access) =>
        RbacPolicy
            .RulesOf(state.Find(grant.Role))
            .Any(rule => rule.Allows(access) || PreviewRights.AllowsImage(rule, access));

    // Load balancers probe a server before it has any roles.
    static bool IsPublic(RequestAttributes access) =>
        access is { Verb: "get", Path: "/version" or "/healthz" or "/livez" or "/readyz" };
}
