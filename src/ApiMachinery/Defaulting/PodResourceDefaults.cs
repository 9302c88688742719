using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Decoding;
using Amounts = System.Collections.Generic.Dictionary<string, Orchestrator.ApiMachinery.Decoding.ExactQuantity>;

namespace Orchestrator.ApiMachinery.Defaulting;

/// <summary>Derives the missing requests and limits of a pod from those that it has.</summary>
static class PodResourceDefaults
{
    public static void Apply(TypedObject spec)
    {
        foreach (var container in spec.Elements("containers").Concat(spec.Elements("initContainers")))
            if (container.Find("resources") is { } own)
                own.Merge("requests", own["limits"]?.AsObject());

        if (spec.Find("resources") is not { } pod || !(pod.Has("limits") || pod.Has("requests")))
            return;

        // Huge pages cannot be overcommitted, so their request always follows the limit.
        pod.Merge(
            "limits",
            Total(spec, "limits").Where(each => IsHugePages(each.Key) && pod["requests"]?[each.Key] is null)
        );
        if (pod["limits"] is not JsonObject limits)
            return;
        pod.Merge("requests", Total(spec, "requests").Where(each => each.Key is "cpu" or "memory"));
        pod.Merge("requests", limits.Where(each => each.Key is "cpu" or "memory" || IsHugePages(each.Key)));
    }

    /// <summary>Every ResourceList of the core group is rounded up to thousandths.</summary>
    public static void RoundToMillis(JsonObject amounts)
    {
        for (var i = 0; i < amounts.Count; i++)
        {
            var text = JsonScalars.AsText(amounts.GetAt(i).Value) ?? "";
            if (!ExactQuantity.IsPlainlyCanonical(text) && ExactQuantity.Parse(text) is { } amount)
                amounts.SetAt(i, amount.RoundedToMillis().ToString());
        }
    }

    static bool IsHugePages(string resource) => resource.StartsWith("hugepages-", StringComparison.Ordinal);

    /// <summary>The most that the containers need at any time. Sidecars run beside everything that starts after them.</summary>
    static IEnumerable<KeyValuePair<string, JsonNode?>> Total(TypedObject spec, string field)
    {
        Amounts running = [],
            sidecars = [],
            peak = [];
        foreach (var container in spec.Elements("containers"))
            Add(running, Read(container, field));
        foreach (var container in spec.Elements("initContainers"))
        {
            var own = Read(container, field);
            if (container.Text("restartPolicy") == "Always")
            {
                Add(running, own);
                Add(sidecars, own);
                continue;
            }

            Raise(
                peak,
                own.ToDictionary(
                    each => each.Key,
                    each => sidecars.TryGetValue(each.Key, out var beside) ? each.Value.Plus(beside) : each.Value
                )
            );
        }

        Raise(running, peak);
        return running.Select(each => KeyValuePair.Create(each.Key, (JsonNode?)each.Value.ToString()));
    }

    static Amounts Read(TypedObject container, string field) =>
        (container.Find("resources")?[field]?.AsObject() ?? []).ToDictionary(
            each => each.Key,
            each => ExactQuantity.Parse(JsonScalars.AsText(each.Value) ?? "").GetValueOrDefault()
        );

    static void Add(Amounts sums, Amounts amounts)
    {
        foreach (var (resource, amount) in amounts)
            sums[resource] = sums.TryGetValue(resource, out var sum) ? sum.Plus(amount) : amount;
    }

    static void Raise(Amounts maxima, Amounts amounts)
    {
        foreach (var (resource, amount) in amounts)
            if (!maxima.TryGetValue(resource, out var maximum) || amount.Nanos > maximum.Nanos)
                maxima[resource] = amount;
    }
}
