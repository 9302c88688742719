using Orchestrator.Kubernetes.Conformance.Targets;

namespace Orchestrator.Kubernetes.Conformance.Client;

public abstract partial class ConformanceTest
{
    /// <summary>
    /// The <c>clientConfig</c> of a webhook in this process. In a cluster with nodes it names a Service, as upstream's
    /// tests do, whose pod relays the connections. All tests share that pod.
    /// </summary>
    protected async Task<JsonObject> WebhookAsync(Func<JsonNode, Task<JsonObject>> respond)
    {
        const string Shared = "metadata: {namespace: default, labels.app: $0}";
        var (server, name) = (await Target.Callbacks, CallbackServer.ServiceName);
        var direct = server.Webhook(respond);
        if (!Target.HasNodes)
            return direct;

        var relay = PodSpec(
            $"exec nc -ll -p 8444 -e nc {server.Endpoint.Address} {server.Endpoint.Port}",
            "containers.0.startupProbe: {tcpSocket.port: 8444, periodSeconds: 1, failureThreshold: 200}"
        );
        ApiResponse[] responses =
        [
            await TryCreateAsync(Kind.Pod, name, $"{Shared}, spec: $1", name, relay),
            await TryCreateAsync(
                Kind.Service,
                name,
                $"{Shared}, spec: {{selector.app: $0, ports: [{{port: 8443, targetPort: 8444}}]}}",
                name
            ),
        ];
        Assert.All(responses, each => Assert.True(each.Code is 201 or 409, each.Text));
        await Ref(Kind.Endpoints, name, "default").UntilAsync("subsets: [{addresses: [{}]}]");
        return direct.With(
            "url: null, service: {namespace: default, name: $0, port: 8443, path: $1}",
            name,
            new Uri(direct.Text("url")).AbsolutePath
        );
    }
}
