using System.Runtime.CompilerServices;
using System.Text.Json;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Reconcile;

namespace Orchestrator.ApiServer.Access;

/// <summary>Reads the stored roles and bindings. What is malformed grants nothing.</summary>
static class RbacPolicy
{
    public const string Group = "rbac.authorization.k8s.io";
    public const string Role = $"Role.{Group}";
    public const string ClusterRole = $"ClusterRole.{Group}";
    public const string RoleBinding = $"RoleBinding.{Group}";
    public const string ClusterRoleBinding = $"ClusterRoleBinding.{Group}";

    // Stored objects never change, so each is parsed once.
    static readonly ConditionalWeakTable<Resource, PolicyRule[]> Rules = [];
    static readonly ConditionalWeakTable<ObjectMap, ILookup<(string, Subject), Grant>> Grants = [];

    /// <summary>The bindings that name a caller: the cluster's, then those of a namespace, and of a preview's application.</summary>
    public static IEnumerable<Grant> GrantsTo(ClusterState state, Caller caller, string @namespace)
    {
        var ofCluster = GrantsTo(state, caller, ClusterRoleBinding, "");
        var own = @namespace.Length == 0 ? [] : GrantsTo(state, caller, RoleBinding, @namespace);
        return PreviewNames.ApplicationOf(state, @namespace) is { } parent
            ? Inherited(ofCluster).Concat(own).Concat(Inherited(GrantsTo(state, caller, RoleBinding, parent)))
            : ofCluster.Concat(own);

        IEnumerable<Grant> Inherited(IEnumerable<Grant> grants) =>
            grants.SelectMany(grant => PreviewRights.InPreview(state, grant));
    }

    public static IEnumerable<PolicyRule> RulesFor(ClusterState state, Caller caller, string @namespace) =>
        GrantsTo(state, caller, @namespace).SelectMany(grant => RulesOf(state.Find(grant.Role)));

    public static PolicyRule[] RulesOf(Resource? role) =>
        role is Unstructured stored
            ? Rules.GetValue(stored, static each =>
                [.. ((Unstructured)each).Field("rules").Items().Select(PolicyRule.Read)]
            )
            : [];

    public static ResourceKey RoleOf(Unstructured binding) =>
        (binding.Field("roleRef")?.Text("kind"), binding.Field("roleRef")?.Text("name") ?? "") switch
        {
            ("ClusterRole", var name) => new(ClusterRole, "", name),
            ("Role", var name) => new(Role, binding.Namespace, name),
            _ => new(ClusterRole, "", ""),
        };

    static IEnumerable<Grant> GrantsTo(ClusterState state, Caller caller, string kind, string @namespace)
    {
        if (!state.Objects.TryGetValue(kind, out var bindings))
            return [];
        var index = Grants.GetValue(bindings, Index);
        return caller
            .Groups.Select(group => new Subject("Group", group))
            .Prepend(new("User", caller.Name))
            .SelectMany(subject => index[(@namespace, subject)]);
    }

    static ILookup<(string, Subject), Grant> Index(ObjectMap bindings) =>
        (
            from binding in bindings.Values.OfType<Unstructured>()
            from subject in binding.Field("subjects").Items()
            select new Grant(binding, RoleOf(binding), SubjectOf(subject, binding))
        ).ToLookup(grant => (grant.Binding.Namespace, grant.Subject));

    public static Subject SubjectOf(JsonElement subject, Resource binding) =>
        (subject.Text("kind") ?? "", subject.Text("name") ?? "") switch
        {
            (_, "") => new("", ""),
            ("ServiceAccount", var name) => new(
                "User",
                Caller
                    .ServiceAccount(subject.Text("namespace") is { Length: > 0 } own ? own : binding.Namespace, name)
                    .Name
            ),
            var (kind, name) => new(kind, name),
        };

    public readonly record struct Subject(string Kind, string Name);

    public sealed record Grant(Resource Binding, ResourceKey Role, Subject Subject)
    {
        public override string ToString() =>
            $"{Binding.Kind} \"{Binding.Name}{(Binding.Namespace.Length == 0 ? "" : $"/{Binding.Namespace}")}\" of {Role.Kind.Split('.')[0]} \"{Role.Name}\" to {Subject.Kind} \"{Subject.Name}\"";
    }
}
