using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Defaulting;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;

namespace Orchestrator.ApiServer.Documents;

/// <summary>
/// The two tolerations that upstream gives every pod. Clients and webhooks see them, but they never reach the record:
/// to servers and agents of every release, a toleration there is the user's choice and overrides the node failure policy.
/// </summary>
static class DefaultTolerations
{
    const string Field = "tolerations";
    const string Effect = nameof(TaintEffect.NoExecute);
    const int Seconds = 300;

    static readonly string[] Keys = ["node.kubernetes.io/not-ready", NodeConditions.Unreachable.Key];

    static readonly (string Key, JsonObject Toleration)[] Decoded = Array.ConvertAll(Keys, key => (key, For(key)));

    public static void Add(TypedObject pod)
    {
        var spec = pod.Ensure("spec");
        foreach (var (key, toleration) in Decoded)
        {
            if (!spec.Elements(Field).Any(each => Covers(each.Text("key"), each.Text("effect"), key)))
                spec.AppendShared(Field, toleration);
        }
    }

    /// <summary>A copy without those that <see cref="Add"/> puts back in the same place. Others are noted as exact values.</summary>
    public static JsonObject Trimmed(JsonObject pod, IEnumerable<string> implied)
    {
        var copy = pod.DeepClone().AsObject();
        if (copy["spec"]?[Field] is not JsonArray list)
            return copy;
        foreach (var key in implied.Reverse())
        {
            if (JsonNode.DeepEquals(list.LastOrDefault(), For(key)) && !Cover(list.SkipLast(1), key))
                list.RemoveAt(list.Count - 1);
        }

        if (list.Count == 0)
            copy["spec"]?.AsObject().Remove(Field);
        return copy;
    }

    /// <summary>Takes out those that a client was only shown.</summary>
    public static void Remove(JsonObject pod, IEnumerable<string> implied)
    {
        foreach (var shown in implied.Select(For))
            (pod["spec"]?[Field] as JsonArray)?.RemoveAll(each => JsonNode.DeepEquals(each, shown));
    }

    /// <summary>The keys of the defaults that a pod shows and its record does not have.</summary>
    /// <param name="shown">The pod as it is presented.</param>
    public static string[] ImpliedIn(Pod live, JsonObject shown) =>
        Array.FindAll(Keys, key =>
            shown["spec"].ObjectsIn(Field).Any(each => JsonNode.DeepEquals(each, For(key)))
            && !live.Spec.Tolerations.Any(each =>
                each.Key == key
                && each
                    is {
                        Operator: TolerationOperator.Exists,
                        Effect: TaintEffect.NoExecute,
                        TolerationSeconds: Seconds
                    }
            )
        );

    static bool Cover(IEnumerable<JsonNode?> tolerations, string key) =>
        tolerations.Any(each => Covers(each.StringIn("key"), each.StringIn("effect"), key));

    static bool Covers(string ownKey, string effect, string key) =>
        (ownKey is "" || ownKey == key) && effect is "" or Effect;

    static JsonObject For(string key) =>
        new()
        {
            ["key"] = key,
            ["operator"] = "Exists",
            ["effect"] = Effect,
            ["tolerationSeconds"] = JsonValue.Create(JsonElement.Parse($"{Seconds}")), // as the decoder returns it
        };
}
