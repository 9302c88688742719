using Yarp.ReverseProxy.Health;
using Yarp.ReverseProxy.Model;

namespace Orchestrator.Ingress.Forwarding;

/// <summary>
/// Keeps the list of a backend's pods that requests may go to. The library's own may put back the pods of before, when the health of one changes just while a new table takes some away; by then an
/// address may be another pod's.
/// </summary>
sealed class PresentPods(IEnumerable<IAvailableDestinationsPolicy> policies) : IClusterDestinationsUpdater
{
    readonly IAvailableDestinationsPolicy _policy = policies.Single(static policy => policy.Name == HealthCheckConstants.AvailableDestinations.HealthyOrPanic);

    public void UpdateAvailableDestinations(ClusterState cluster) => UpdateAllDestinations(cluster);

    public void UpdateAllDestinations(ClusterState cluster)
    {
        lock (cluster.Destinations)
        {
            List<DestinationState> all = [.. cluster.Destinations.Values]; // as they are within the lock
            cluster.DestinationsState = new ClusterDestinationsState(all, _policy.GetAvailalableDestinations(cluster.Model.Config, all));
        }
    }
}
