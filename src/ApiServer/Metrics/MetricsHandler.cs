using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.ApiMachinery.Errors;
using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiMachinery.Schemas;
using Orchestrator.ApiMachinery.Selectors;
using Orchestrator.ApiServer.Nodes;
using Orchestrator.ApiServer.Rest;
using Orchestrator.Contracts;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.Store;

namespace Orchestrator.ApiServer.Metrics;

/// <summary><c>metrics.k8s.io/v1beta1</c>, for <c>kubectl top</c> and k9s: what the agents reported last. Nothing is stored.</summary>
sealed class MetricsHandler(ClusterStore store, IClusterMetrics metrics, TimeProvider clock) : IRestHandler
{
    const string Group = "metrics.k8s.io";

    public IEnumerable<ResourceDefinition> Resources =>
        [Definition("NodeMetrics", "nodes", namespaced: false), Definition("PodMetrics", "pods", namespaced: true)];

    public bool Handles(RestRequest request) => request.Kind.Group == Group;

    public async Task HandleAsync(RestRequest request)
    {
        var labels = LabelQuery.Parse(request.Query("labelSelector"));
        var fields = FieldSelector.Parse(request.Query("fieldSelector"), request.Kind);
        var reported = await metrics.GatherAsync(request.Token);
        var state = await store.ReadAsync(request.Token);
        var found = (request.Kind.Namespaced ? OfPods(reported, state) : OfNodes(reported, state))
            .Where(sample => request.Namespace.Length == 0 || sample.Subject.Namespace == request.Namespace)
            .Where(sample => request.Name.Length == 0 || sample.Subject.Name == request.Name)
            .Where(sample => labels.Matches(sample.Subject.Metadata.Labels))
            .Where(sample =>
                fields.Matches(path => path == "metadata.name" ? sample.Subject.Name : sample.Subject.Namespace)
            )
            .OrderBy(sample => sample.Subject.Key)
            .Select(sample => Present(request.Kind, sample));
        await request.Http.Response.WriteJsonAsync(
            request.Verb == "get"
                ? found.FirstOrDefault() ?? throw ApiException.NotFound(request.Kind, request.Name)
                : new JsonObject
                {
                    ["kind"] = $"{request.Kind.Kind}List",
                    ["apiVersion"] = request.Kind.ApiVersion,
                    ["metadata"] = new JsonObject(),
                    ["items"] = new JsonArray([.. found]),
                }
        );
    }

    static ResourceDefinition Definition(string kind, string plural, bool namespaced) =>
        new(Group, "v1beta1", kind, plural, namespaced)
        {
            Verbs = ["get", "list"],
            LoadSchema = () => UpstreamSchemas.Schemaless,
            IsBuiltIn = false,
            StoredAs = $"{Group}/v1beta1", // only kinds without it count as stored, and are offered over gRPC
        };

    static IEnumerable<Sample> OfNodes(MetricsReply reported, ClusterState state) =>
        from used in reported.Nodes
        let node = state.Find<Node>(Node.KindName, "", used.Node)
        where node is not null
        select new Sample(node, used.WindowSeconds, "usage", () => Usage(used.CpuMillicores, used.MemoryBytes));

    // A report may be of an earlier pod of the same name, and a node speaks only for its own pods.
    static IEnumerable<Sample> OfPods(MetricsReply reported, ClusterState state) =>
        from node in reported.Nodes
        from used in node.Pods
        let pod = state.Find<Pod>(Pod.KindName, used.Namespace, used.Name)
        where
            pod is not null
            && pod.Metadata.Uid == used.Uid
            && pod.Spec.NodeName == node.Node
            && used.Containers.Count > 0
        select new Sample(pod, node.WindowSeconds, "containers", () =>
            new JsonArray([.. used.Containers.Select(Container)])
        );

    static JsonObject Container(ContainerMetrics used) =>
        new() { ["name"] = used.Name, ["usage"] = Usage(used.CpuMillicores, used.MemoryBytes) };

    static JsonObject Usage(long millicores, long bytes) =>
        new() { ["cpu"] = $"{millicores}m", ["memory"] = $"{bytes >> 10}Ki" };

    JsonObject Present(ResourceDefinition kind, Sample sample)
    {
        var now = clock.GetUtcNow().ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        var metadata = new JsonObject { ["name"] = sample.Subject.Name, ["creationTimestamp"] = now };
        if (kind.Namespaced)
            metadata["namespace"] = sample.Subject.Namespace;
        if (sample.Subject.Metadata.Labels is { Count: > 0 } labels)
            metadata["labels"] = new JsonObject(
                labels.Select(label => KeyValuePair.Create(label.Key, (JsonNode?)label.Value))
            );
        return new JsonObject
        {
            ["kind"] = kind.Kind,
            ["apiVersion"] = kind.ApiVersion,
            ["metadata"] = metadata,
            ["timestamp"] = now,
            ["window"] = string.Create(CultureInfo.InvariantCulture, $"{sample.WindowSeconds:0.###}s"),
            [sample.Field] = sample.Value(),
        };
    }

    /// <param name="Value">Built only for the objects that a request selects.</param>
    sealed record Sample(Resource Subject, double WindowSeconds, string Field, Func<JsonNode> Value);
}
