using System.Text.Json;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Services;

/// <summary>
/// A Service's trafficDistribution: the control plane writes hints into its slices, and each node prefers the endpoints
/// that are hinted for it. Source: Kubernetes, "Traffic distribution".
/// </summary>
static class EndpointHints
{
    const string ZoneLabel = "topology.kubernetes.io/zone";

    /// <summary>
    /// On a slice: <c>node=zone,…</c>. Agents do not read Node objects, and learn their zone from it.
    /// </summary>
    const string NodeZones = "endpointslice.orchestrator/node-zones";

    /// <summary>The Services whose slices name a zone that has changed.</summary>
    public static IEnumerable<Service> Concerned(ClusterState state, Change node) =>
        ZoneOf(node.Before as Node) == ZoneOf(node.After as Node) ? [] : state.All<Service>(Service.KindName);

    public static Endpoint Added(ClusterState state, Service service, Endpoint endpoint)
    {
        var zone = ZoneOf(state.Find<Node>(Node.KindName, "", endpoint.NodeName ?? ""));
        var distribution = service.Spec.TrafficDistribution();
        string[] zones = distribution is not null && zone is not null ? [zone] : [];
        string[] nodes = distribution == "PreferSameNode" && endpoint.NodeName is { } node ? [node] : [];
        return zone is null && nodes.Length == 0
            ? endpoint
            : endpoint with
            {
                OtherFields = JsonFields.Build(json =>
                {
                    json.WriteText("zone", zone);
                    if (zones.Length + nodes.Length == 0)
                        return;
                    json.WriteStartObject("hints");
                    json.WriteObjects("forZones", zones, name => json.WriteString("name", name));
                    json.WriteObjects("forNodes", nodes, name => json.WriteString("name", name));
                    json.WriteEndObject();
                }),
            };
    }

    /// <summary>The annotations of a slice.</summary>
    public static Dictionary<string, string> WithNodeZones(ClusterState state, Service service, EndpointSlice? stored)
    {
        var changed = stored?.Metadata.Annotations.Where(each => each.Key != NodeZones).ToDictionary() ?? [];
        var nodes = service.Spec.TrafficDistribution() is null ? [] : state.All<Node>(Node.KindName);
        if (
            nodes.Where(node => ZoneOf(node) is not null).Select(node => $"{node.Name}={ZoneOf(node)}").ToList()
            is [_, ..] zones
        )
            changed[NodeZones] = string.Join(',', zones);
        return changed;
    }

    /// <summary>
    /// The candidates that are hinted for a node or else for its zone; all if there are none, or one has no hint.
    /// </summary>
    public static IReadOnlyList<T> Preferred<T>(
        IReadOnlyList<T> candidates,
        Func<T, Endpoint> endpointOf,
        IEnumerable<EndpointSlice> slices,
        string node
    )
    {
        return Hinted("forNodes", () => node) ?? Hinted("forZones", () => ZoneIn(slices, node)) ?? candidates;

        List<T>? Hinted(string field, Func<string?> own) =>
            candidates.All(each => Hints(endpointOf(each), field).Any())
            && own() is { } name
            && candidates.Where(each => Hints(endpointOf(each), field).Any(hint => hint.Text("name") == name)).ToList()
                is [_, ..] hinted
                ? hinted
                : null;
    }

    static IEnumerable<JsonElement> Hints(Endpoint endpoint, string field) =>
        (endpoint.OtherFields?.GetValueOrDefault("hints").Field(field)).Items();

    static string? ZoneIn(IEnumerable<EndpointSlice> slices, string node) =>
        slices
            .SelectMany(slice => slice.Metadata.Annotations.GetValueOrDefault(NodeZones, "").Split(','))
            .FirstOrDefault(pair => pair.StartsWith($"{node}=", StringComparison.Ordinal))
            ?[(node.Length + 1)..];

    static string? ZoneOf(Node? node) =>
        node?.Metadata.Labels.GetValueOrDefault(ZoneLabel) is { Length: > 0 } zone ? zone : null;
}
