using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Networking;
using Orchestrator.NodeAgent.Networking.Services;
using Orchestrator.NodeAgent.Supervision;
using Orchestrator.NodeAgent.Tests.Machine;
using Orchestrator.Testing;

namespace Orchestrator.NodeAgent.Tests.Networking;

public sealed class HealthCheckTests
{
    [Fact]
    public async Task A_node_tells_a_load_balancer_whether_it_has_an_endpoint()
    {
        using TemporaryDirectory directory = new();
        using Host host = new(directory, "node");
        var objects = NetworkObjects.Empty;
        using CancellationTokenSource ending = new();
        ChangeSignal changes = new();
        HealthCheckServer server = new(
            host.Namespace,
            "n1",
            () => objects,
            changes,
            TimeProvider.System,
            new TestLog()
        );
        var running = server.RunAsync(ending.Token);
        var web = ServiceMapsTests.Web();
        var local = web.Spec with { Type = ServiceType.LoadBalancer, ExternalTrafficPolicy = TrafficPolicy.Local };

        Put(web with { Spec = local.WithHealthCheckNodePort(31000) });
        Put(On("n2"));
        await UntilAsync("\"localEndpoints\":0,\"serviceProxyHealthy\":true} 503");
        Put(On("n1"));
        await UntilAsync("\"localEndpoints\":1,\"serviceProxyHealthy\":true} 200");
        Put(web);
        await UntilAsync(" 000");
        await ending.CancelAsync();
        await running;

        void Put(Resource resource)
        {
            objects = objects.With(resource, new HashSet<ServiceName>());
            changes.Notify();
        }

        Task UntilAsync(string response) =>
            Eventually.HoldsAsync(
                async () =>
                    (
                        await host.RunAsync("sh", "-c", "echo .$(curl -s -w ' %{http_code}' 127.0.0.1:31000/healthz)")
                    ).EndsWith(response, StringComparison.Ordinal),
                response
            );

        static EndpointSlice On(string node) =>
            ServiceMapsTests.Slice() with
            {
                Endpoints = [new Endpoint { Addresses = ["10.244.1.2"], NodeName = node }],
            };
    }
}
