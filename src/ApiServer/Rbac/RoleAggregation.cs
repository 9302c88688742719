using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Pipeline;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Rbac;

/// <summary>Gives each ClusterRole with an aggregationRule the rules of the roles that it selects.</summary>
sealed class RoleAggregation(ClusterStore store, RequestPipeline pipeline, TimeProvider clock)
    : ReconcileTask("role-aggregation", store, pipeline, clock)
{
    /// <summary>Null stands for a malformed one, which selects nothing.</summary>
    public static IEnumerable<LabelSelector?> SelectorsOf(Unstructured role) =>
        (role.Field("aggregationRule")?.Field("clusterRoleSelectors")).Items().Select(Read);

    protected override bool Concerns(Change change) => change.Key.Kind == RbacPolicy.ClusterRole;

    protected override IEnumerable<Operation> Decide(ClusterState state, Ids ids)
    {
        var roles = state.All<Unstructured>(RbacPolicy.ClusterRole).ToList();
        foreach (var role in roles.Where(IsAggregated))
        {
            var rules = Sources(role, roles)
                .SelectMany(each => each.Field("rules").Items())
                .Select(rule => JsonNode.Parse(rule.GetRawText()))
                .DistinctBy(rule => rule?.ToJsonString())
                .ToArray();
            var wanted = role.WithField("rules", rules.Length == 0 ? null : new JsonArray(rules));
            if (!wanted.SameSpecAs(role))
                yield return new Update(wanted);
        }
    }

    // Rules come only from plain roles, so that a removed rule can't live on in a cycle.
    static IEnumerable<Unstructured> Sources(Unstructured start, List<Unstructured> roles)
    {
        HashSet<string> seen = [start.Name];
        for (Queue<Unstructured> open = new([start]); open.TryDequeue(out var role); )
        {
            if (!IsAggregated(role))
                yield return role;
            foreach (var selector in SelectorsOf(role).OfType<LabelSelector>())
                roles
                    .FindAll(each => selector.Matches(each.Metadata.Labels) && seen.Add(each.Name))
                    .ForEach(open.Enqueue);
        }
    }

    static bool IsAggregated(Unstructured role) => role.Field("aggregationRule") is { ValueKind: JsonValueKind.Object };

    static LabelSelector? Read(JsonElement json)
    {
        try
        {
            var selector = ModelJson.Decode<LabelSelector>(Encoding.UTF8.GetBytes(json.GetRawText()));
            return selector.MatchExpressions.All(each =>
                each is { Key.Length: > 0 }
                && each.Values.Count > 0 == each.Operator is LabelOperator.In or LabelOperator.NotIn
            )
                ? selector
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
