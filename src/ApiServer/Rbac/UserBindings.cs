using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;

namespace Orchestrator.ApiServer.Rbac;

/// <summary>The role bindings that <c>orch user</c> makes, lists and deletes.</summary>
public static class UserBindings
{
    const string Annotation = "access.orchestrator/user";

    /// <summary>The uid that the user's namespace had when the user was made for it.</summary>
    const string OwnerAnnotation = "access.orchestrator/namespace-uid";

    /// <param name="namespace">Empty for the whole cluster.</param>
    /// <exception cref="ApiException">There is no such role.</exception>
    public static Resource For(ClusterState state, string user, string roleName, string @namespace)
    {
        var role = state.Find(new(RbacPolicy.ClusterRole, "", roleName))
            ?? state.Find(new(RbacPolicy.Role, @namespace, roleName))
            ?? throw new ApiException(
                404,
                "NotFound",
                $"role \"{roleName}\" not found; use view, edit, admin, cluster-admin, or one that `orch get clusterroles,roles` lists"
            );

        // A user's name may have characters that an object's may not.
        var readable = string.Concat(
            $"{user}-{roleName}"
                .ToLowerInvariant()
                .Take(200)
                .Select(each => char.IsAsciiLetterOrDigit(each) ? each : '-')
        );
        var digest = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{user}\n{role.Key}")))[..8];
        var binding = new Unstructured(
            $"{RbacPolicy.Group}/v1",
            @namespace.Length == 0 ? "ClusterRoleBinding" : "RoleBinding"
        )
        {
            Metadata = new()
            {
                Name = $"user-{readable}-{digest}",
                Namespace = @namespace.Length == 0 ? null : @namespace,
                Annotations = new Dictionary<string, string> { [Annotation] = user },
            },
        };
        return binding
            .WithField("subjects", new JsonArray(Reference("User", user)))
            .WithField("roleRef", Reference(role.Kind, roleName));
    }

    /// <summary>Every binding that names the user or one of these groups.</summary>
    public static IEnumerable<(ResourceKey Binding, string Role, bool IsOurs)> Naming(
        ClusterState state,
        string user,
        IReadOnlyList<string> groups
    ) =>
        state
            .All<Namespace>(Namespace.KindName)
            .SelectMany(home => RbacPolicy.GrantsTo(state, new Caller(user, groups), home.Name))
            .DistinctBy(grant => grant.Binding.Key)
            .Select(grant =>
                (
                    grant.Binding.Key,
                    $"{grant.Binding.Namespace}/{grant.Role.Name}".TrimStart('/'),
                    IsOnlyFor(grant.Binding, user)
                )
            );

    /// <summary>The bindings that name the user itself, and not one of its groups.</summary>
    /// <param name="namespace">Null for those of all namespaces and of the cluster.</param>
    public static IEnumerable<UserBinding> Direct(ClusterState state, string user, string? @namespace = null) =>
        (@namespace is null ? state.All<Namespace>(Namespace.KindName).Select(each => each.Name) : [@namespace])
            .SelectMany(name => RbacPolicy.GrantsTo(state, new Caller(user, []), name))
            .Where(grant => @namespace is null || grant.Binding.Namespace == @namespace)
            .DistinctBy(grant => grant.Binding.Key)
            .Select(grant => new UserBinding(grant.Binding, grant.Role.Name, IsOnlyFor(grant.Binding, user)));

    public static string RoleText(Resource binding) =>
        RbacPolicy.RoleOf((Unstructured)binding).Name
        + (binding.Namespace.Length == 0 ? " in the whole cluster" : $" in {binding.Namespace}");

    public static Resource OwnedBy(Resource binding, string namespaceUid) =>
        binding.Annotated(OwnerAnnotation, namespaceUid);

    public static string? OwnerUidOf(Resource binding) =>
        binding.Metadata.Annotations.GetValueOrDefault(OwnerAnnotation);

    static bool IsOnlyFor(Resource binding, string user) =>
        binding.Metadata.Annotations.GetValueOrDefault(Annotation) == user
        && ((Unstructured)binding).Field("subjects").Items().Count() == 1;

    static JsonObject Reference(string kind, string name) =>
        new()
        {
            ["apiGroup"] = RbacPolicy.Group,
            ["kind"] = kind,
            ["name"] = name,
        };
}

/// <param name="IsOurs"><c>orch user add</c> made it, and it names nobody else.</param>
public sealed record UserBinding(Resource Binding, string Role, bool IsOurs)
{
    /// <summary>The one cluster-wide role that <c>--app</c> gives beside those in its namespace.</summary>
    public bool IsForBaseImages => IsOurs && Binding.Namespace.Length == 0 && Role == "orchestrator:image-puller";
}
