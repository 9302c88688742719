using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;

namespace Orchestrator.Reconcile.Services;

/// <summary>
/// Gives a service what a manifest leaves out: addresses, and ports of the nodes. What is given stays for the service's life. The state machine
/// refuses a number that somebody has already, so that of two services that are given the same at one time, one is decided anew.
/// </summary>
public static class ServiceNumbers
{
    /// <summary>The service with its numbers, and what can't be had of those it asks for.</summary>
    /// <param name="state">With the others of the same request in it.</param>
    /// <param name="stored">As it is now; null for a new one.</param>
    /// <param name="ipv6">The IPv6 addresses of the cluster; null in one of IPv4 alone.</param>
    public static (Service Service, IReadOnlyList<(string Path, ErrorMessage Message)> Problems) Given(ClusterState state, Service wanted, Service? stored, Ipv6Plan? ipv6 = null)
    {
        List<(string, ErrorMessage)> problems = [];
        var spec = ServiceAddresses.Given(state.Claims, wanted, stored is { Spec.Type: not ServiceType.ExternalName } ? stored.Spec : null, ipv6, problems);
        if (spec.IsOnNodes)
            spec = spec with { Ports = Ports(state.Claims, HealthCheckPorts.Taken(state, wanted), wanted.Key, spec, stored, problems) };
        spec = HealthCheckPorts.Given(state, wanted with { Spec = spec }, stored, problems);
        return (wanted with { Spec = spec }, problems);
    }

    static List<ServicePort> Ports(
        ServiceClaims claims, HashSet<int> healthChecks, ResourceKey key, ServiceSpec spec, Service? stored, List<(string, ErrorMessage)> problems)
    {
        var own = spec.Ports.Select(port => port.NodePort).Append(spec.HealthCheckNodePort())
            .Append(stored?.Spec.HealthCheckNodePort()).OfType<int>().Concat(healthChecks).ToHashSet();
        var ports = new List<ServicePort>(spec.Ports.Count);
        for (var i = 0; i < spec.Ports.Count; i++)
        {
            var port = spec.Ports[i];
            if (port.NodePort is null && !spec.AllocatesNodePorts())
            {
                ports.Add(port);
                continue;
            }

            var before = stored?.Spec.Ports.FirstOrDefault(old => old.Port == port.Port && old.Protocol == port.Protocol)?.NodePort;
            if (port.NodePort is { } asked && HolderBeside(asked) is { } holder)
                problems.Add(($"spec.ports[{i}].nodePort", ErrorCode.AlreadyAllocated.With($"{asked} is already allocated to service {holder.Namespace}/{holder.Name}")));
            if (port.NodePort is { } chosen && chosen != before && healthChecks.Contains(chosen))
                problems.Add(($"spec.ports[{i}].nodePort", $"{chosen} is the healthCheckNodePort of another service"));
            var number = port.NodePort ?? before ?? Enumerable.Range(ServiceNetwork.FirstNodePort, ServiceNetwork.LastNodePort - ServiceNetwork.FirstNodePort + 1)
                .Where(each => HolderBeside(each) is null && !own.Contains(each)).Cast<int?>().FirstOrDefault();
            if (number is { } given) own.Add(given);
            else problems.Add(($"spec.ports[{i}].nodePort", "no nodePort is left"));
            ports.Add(port with { NodePort = number });
        }

        return ports;

        ResourceKey? HolderBeside(int number) => claims.HolderOf(number) is { } holder && holder != key ? holder : null;
    }
}
