using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.ApiServer.Access;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Reconcile;
using Orchestrator.Reconcile.Routes;

namespace Orchestrator.ApiServer.Rollbacks;

/// <summary>Takes out of an earlier object the access that was withdrawn since, so that no undo gives it back. Pure.</summary>
/// <param name="beforeDeletion">The last state in which the namespace lived, if it is deleted and that is known.</param>
public sealed class WithdrawnAccess(ClusterState then, ClusterState now, ClusterState? beforeDeletion = null)
{
    /// <summary>A larger rule is compared as a whole, and not permission by permission.</summary>
    const int MaxPermissions = 10_000;

    const int MaxNamed = 5;

    /// <summary>The annotations by which an administrator gives a namespace more.</summary>
    static readonly string[] Grants = [DataOwners.Inherit, NamespaceGrants.Hosts, NamespaceGrants.AllowedUpstreams];

    /// <returns>What may come back, or null for nothing; and what may not, or null for nothing.</returns>
    public (Resource? Allowed, string? Withheld) Limit(Resource past) =>
        past switch
        {
            Unstructured { Key.Kind: RbacPolicy.RoleBinding or RbacPolicy.ClusterRoleBinding } binding => LimitSubjects(
                binding
            ),
            Unstructured { Key.Kind: RbacPolicy.Role or RbacPolicy.ClusterRole } role => LimitRules(role),
            Namespace when (now.Find(past.Key) ?? beforeDeletion?.Find(past.Key)) is { } last => LimitGrants(
                past,
                last
            ),
            _ => (past, null),
        };

    static (Resource?, string?) LimitGrants(Resource past, Resource last)
    {
        var withdrawn = Array.FindAll(Grants, key =>
            past.Metadata.Annotations.ListAt(key).Except([.. last.Metadata.Annotations.ListAt(key), "false"]).Any()
        );
        return (
            withdrawn.Aggregate(past, (home, key) => DataOwners.With(home, key, last.Annotation(key))),
            withdrawn is [] ? null : $"the grant {string.Join(" and ", withdrawn)} was withdrawn"
        );
    }

    /// <summary>The state that says who has access. The deletion of a namespace withdraws none.</summary>
    ClusterState BaselineOf(Resource past) =>
        past.Namespace is "" || now.Find(new(Namespace.KindName, "", past.Namespace)) is not null
            ? now
            : beforeDeletion ?? ClusterState.Empty;

    (Resource?, string?) LimitSubjects(Unstructured past)
    {
        var (baseline, role) = (BaselineOf(past), RbacPolicy.RoleOf(past));
        var held =
            baseline.Find(past.Key) is Unstructured live && Includes(baseline, RbacPolicy.RoleOf(live), role)
                ? live.Field("subjects").Items().Select(each => RbacPolicy.SubjectOf(each, live)).ToHashSet()
                : null;
        var subjects = past.Field("subjects")
            .Items()
            .ToLookup(each =>
                RbacPolicy.SubjectOf(each, past) is var subject && held?.Contains(subject) == true
                    ? ReferenceEquals(baseline, now) || !WasRevoked(subject)
                    : ReturnsWithItsBinding(each, past, baseline)
            );
        if (!subjects[false].Any())
            return (past, null);
        var names = subjects[false].Take(MaxNamed).Select(each => $"{each.Text("kind")} {each.Text("name")}");
        return (
            subjects[true].Any() || (held is not null && ReferenceEquals(baseline, now))
                ? past.WithField("subjects", new JsonArray([.. subjects[true].Select(each => JsonObject.Create(each))]))
                : null,
            $"it would give {role.Name} back to {string.Join(", ", names)}{(subjects[false].Skip(MaxNamed).Any() ? " and others" : "")}"
        );
    }

    bool Includes(ClusterState baseline, ResourceKey held, ResourceKey past) =>
        held == past
        || (
            past.Kind == RbacPolicy.ClusterRole
            && RbacPolicy.RulesOf(now.Find(past)) is [_, ..] rules
            && rules.All(rule => Covers(RbacPolicy.RulesOf(baseline.Find(held)), rule))
        );

    // A deleted service account comes back with a new uid, for which no token exists.
    bool ReturnsWithItsBinding(JsonElement subject, Resource binding, ClusterState baseline)
    {
        var home = subject.Text("namespace") is { Length: > 0 } named ? named : binding.Namespace;
        ResourceKey account = new(PodIdentity.AccountKind, home, subject.Text("name") ?? "");
        return subject.Text("kind") == "ServiceAccount"
            && baseline.Find(account) is null
            && (home == binding.Namespace || (binding.Namespace is "" && then.Find(account) is not null));
    }

    // A revocation deletes the user's bindings, but can't reach those of a deleted namespace.
    bool WasRevoked(RbacPolicy.Subject subject)
    {
        return subject.Kind == "User"
            && UserIn(now) is { } user
            && (user["Expires"] is null || (long?)user["Generation"] != (long?)UserIn(then)?["Generation"]);

        JsonNode? UserIn(ClusterState state) =>
            state.Find(new(Record.KindName, "", $"user-{subject.Name}")) is Record record
                ? JsonNode.Parse(record.Data)
                : null;
    }

    (Resource?, string?) LimitRules(Unstructured past)
    {
        var baseline = BaselineOf(past);
        var live = baseline.Find(past.Key) as Unstructured;
        var (held, wanted) = (RbacPolicy.RulesOf(live), RbacPolicy.RulesOf(past));
        var withdrawn = Array.FindAll(wanted, rule => !Covers(held, rule));
        if (withdrawn is [] || !IsBound(baseline, past))
            return (past, null);
        var names = withdrawn
            .Take(MaxNamed)
            .Select(rule => $"{string.Join(',', rule.Verbs)} {string.Join(',', rule.Resources.Concat(rule.Paths))}");
        var because = $"it would give withdrawn rights back ({string.Join("; ", names)})";
        if (live is null)
            return (null, because);
        // What both allow. Of a rule that overlaps only in part, each verb and resource counts alone.
        List<JsonNode?> rules = [];
        List<PolicyRule> kept = [];
        foreach (var (role, other) in ((Unstructured, PolicyRule[])[])[(live, wanted), (past, held)])
        {
            foreach (var part in role.Field("rules").Items().SelectMany(rule => PartsCovered(rule, other)))
            {
                var rule = PolicyRule.Read(JsonElement.Parse(part.ToJsonString()));
                if (Covers(kept, rule))
                    continue;
                kept.Add(rule);
                rules.Add(part);
            }
        }

        return (past.WithField("rules", new JsonArray([.. rules])), because);
    }

    static IEnumerable<JsonObject> PartsCovered(JsonElement json, PolicyRule[] other)
    {
        var rule = PolicyRule.Read(json);
        if (Covers(other, rule))
            yield return JsonObject.Create(json)!; // a rule is an object
        else if (rule.Size <= MaxPermissions)
        {
            foreach (var resource in rule.Resources)
            {
                var verbs = rule.Verbs.Where(verb =>
                    Covers(other, rule with { Verbs = [verb], Resources = [resource] })
                );
                if (verbs.ToList() is not [_, ..] shared)
                    continue;
                var part = JsonObject.Create(json)!; // as above
                part["verbs"] = shared.ToJsonStrings();
                part["resources"] = new JsonArray(resource);
                yield return part;
            }
        }
    }

    static bool Covers(IReadOnlyList<PolicyRule> held, PolicyRule rule) =>
        rule.Size <= MaxPermissions
            ? !rule.NotCoveredBy(held).Any()
            : held.Any(each =>
                each.Verbs.SequenceEqual(rule.Verbs)
                && each.Groups.SequenceEqual(rule.Groups)
                && each.Resources.SequenceEqual(rule.Resources)
                && each.Names.SequenceEqual(rule.Names)
                && each.Paths.SequenceEqual(rule.Paths)
            );

    static bool IsBound(ClusterState state, Resource role) =>
        role.Metadata.Labels.Keys.Any(label => label.Contains("aggregate-to", StringComparison.Ordinal))
        || state
            .All<Unstructured>(RbacPolicy.RoleBinding)
            .Concat(state.All<Unstructured>(RbacPolicy.ClusterRoleBinding))
            .Any(binding => RbacPolicy.RoleOf(binding) == role.Key);
}
