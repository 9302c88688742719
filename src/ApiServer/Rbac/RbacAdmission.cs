using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;

namespace Orchestrator.ApiServer.Rbac;

/// <summary>Validates roles and bindings, and keeps a caller from granting rights that it does not hold.</summary>
sealed class RbacAdmission : IAdmissionPlugin
{
    /// <summary>A rule is a product of its lists, so a small role could otherwise take hours to check.</summary>
    const int MaxPermissions = 100_000;

    const int MaxNamedPermissions = 10;

    public WriteStep Mutate(Draft draft, WriteStep write)
    {
        // A server-side apply, or a PUT of some kinds, creates what does not exist.
        if (write.Operation is Create && draft.Access is { Verb: "patch" or "update" } access)
            Authorization.Require(draft.State, draft.Caller, access with { Verb = "create" });
        return write;
    }

    public WriteStep Validate(Draft draft, WriteStep write)
    {
        if (write.Operation is Create create)
            draft.Caller.Audit?.Creates(create.Resource.Name);
        if (write is not { Operation: Create or Update, Resource: Unstructured wanted })
            return write;
        var isRole = wanted.Key.Kind is RbacPolicy.Role or RbacPolicy.ClusterRole;
        if (!isRole && wanted.Key.Kind is not (RbacPolicy.RoleBinding or RbacPolicy.ClusterRoleBinding))
            return write;
        var live = write.Operation is Update ? draft.State.Find(wanted.Key) as Unstructured : null;
        if (live is not null && GrantsTheSame(live, wanted))
            return write;

        var problems = (
            isRole ? RbacValidation.OfRole(wanted) : RbacValidation.OfBinding(wanted, write.IsRestored ? null : live)
        ).ToList();
        draft.Problems.AddRange(
            problems.Select(each => new WriteProblem(write.Index, each.Path, each.Message) { Key = wanted.Key })
        );
        if (problems.Count == 0 && isRole)
            CheckRole(draft, wanted, live);
        else if (problems.Count == 0)
            CheckBinding(draft, wanted);
        return write;
    }

    // Labels count, because they aggregate a role into others.
    static bool GrantsTheSame(Unstructured live, Unstructured wanted) =>
        live.SameSpecAs(wanted)
        && ModelJson.Same(
            new ObjectMeta { Labels = live.Metadata.Labels },
            new ObjectMeta { Labels = wanted.Metadata.Labels }
        );

    static void CheckRole(Draft draft, Unstructured role, Unstructured? live)
    {
        if (Authorization.Allows(draft.State, draft.Caller, On("escalate", role.Key)))
            return;
        RequireHeld(draft, role, RbacPolicy.RulesOf(role));
        if (RoleAggregation.SelectorsOf(role).Any() || (live is not null && RoleAggregation.SelectorsOf(live).Any()))
            throw Authorization.Forbidden(
                On("escalate", role.Key),
                "an aggregationRule needs the role cluster-admin or the verb escalate"
            );
    }

    static void CheckBinding(Draft draft, Unstructured binding)
    {
        var key = RbacPolicy.RoleOf(binding);
        var bind = On("bind", key) with { Namespace = binding.Namespace };
        if (Authorization.Allows(draft.State, draft.Caller, bind))
            return;
        var role = draft.Steps.LastOrDefault(step => step.Resource?.Key == key)?.Resource
            ?? draft.State.Find(key)
            ?? throw new ApiException(404, "NotFound", $"{bind.Resource}.{RbacPolicy.Group} \"{key.Name}\" not found");
        RequireHeld(draft, binding, RbacPolicy.RulesOf(role));
    }

    static void RequireHeld(Draft draft, Resource granting, PolicyRule[] rules)
    {
        if (rules.Sum(rule => rule.Size) > MaxPermissions)
            throw Authorization.Forbidden(
                On("", granting.Key),
                $"a role of more than {MaxPermissions} permissions needs the verb escalate or bind"
            );
        var held = RbacPolicy.RulesFor(draft.State, draft.Caller, granting.Namespace).ToList();
        var missing = rules
            .SelectMany(rule => rule.NotCoveredBy(held))
            .Take(MaxNamedPermissions)
            .Select(each => each with { Namespace = granting.Namespace })
            .ToList();
        if (missing.Count > 0)
            throw Authorization.Forbidden(
                On("", granting.Key),
                $"user \"{draft.Caller.Name}\" is attempting to grant RBAC permissions not currently held: {string.Join("; ", missing)}"
            );
    }

    static RequestAttributes On(string verb, ResourceKey key) =>
        new(verb, RbacPolicy.Group, $"{key.Kind.Split('.')[0].ToLowerInvariant()}s", key.Namespace, key.Name);
}
