using Orchestrator.Ingress.Forwarding;
using Yarp.ReverseProxy.Configuration;
using Yarp.ReverseProxy.Health;
using Yarp.ReverseProxy.Model;

namespace Orchestrator.Ingress.Tests;

public sealed class PresentPodsTests
{
    [Fact]
    public void A_pod_that_was_taken_away_does_not_come_back_when_the_health_of_another_one_changes()
    {
        using HttpMessageInvoker client = new(new SocketsHttpHandler());
        ClusterState backend = new("web", new ClusterModel(new ClusterConfig { ClusterId = "web" }, client));
        PresentPods pods = new([new All()]);
        foreach (var name in (string[])["a", "b"]) backend.Destinations[name] = new DestinationState(name);
        pods.UpdateAllDestinations(backend);
        Assert.Equal(2, backend.DestinationsState.AvailableDestinations.Count);

        Assert.True(backend.Destinations.TryRemove("a", out _)); // by a new table, at this moment
        pods.UpdateAvailableDestinations(backend);
        Assert.Equal("b", Assert.Single(backend.DestinationsState.AvailableDestinations).DestinationId);
    }

    sealed class All : IAvailableDestinationsPolicy
    {
        public string Name => HealthCheckConstants.AvailableDestinations.HealthyOrPanic;

        public IReadOnlyList<DestinationState> GetAvailalableDestinations(ClusterConfig config, IReadOnlyList<DestinationState> allDestinations) => allDestinations;
    }
}
