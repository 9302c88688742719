using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Volumes.PartialRestore;

/// <summary>Decides which of its addresses and node ports a restored Service keeps. Pure.</summary>
static class RestoredService
{
    static readonly string[] ExternalFields =
    [
        "externalIPs",
        "healthCheckNodePort",
        "loadBalancerClass",
        "allocateLoadBalancerNodePorts",
    ];

    /// <summary>It keeps what no other Service has got since. An existing Service keeps its present address.</summary>
    public static Service Fit(Service saved, ClusterState now, Action<string> note)
    {
        var (spec, live) = (saved.Spec, (now.Find(saved.Key) as Service)?.Spec);
        if (live is { HasAddress: true } && spec is { IsHeadless: false, Type: not ServiceType.ExternalName })
            spec = spec with { ClusterIp = live.ClusterIp, ClusterIps = live.ClusterIps };
        else if (spec.Addresses.Any(address => now.Claims.HolderOf(address) is not null))
            spec = WithoutAddress(spec);
        return saved with { Spec = spec with { Ports = [.. spec.Ports.Select(Free)] } };

        ServicePort Free(ServicePort port)
        {
            if (port.NodePort is not { } number || (now.Claims.HolderOf(number) ?? saved.Key) == saved.Key)
                return port;
            note($"another Service has its node port {number} now");
            return port with
            {
                NodePort = live
                    ?.Ports.FirstOrDefault(each => (each.Port, each.Protocol) == (port.Port, port.Protocol))
                    ?.NodePort,
            };
        }
    }

    /// <summary>For a copy, which gets a new address and is not reachable from outside.</summary>
    public static Service Internal(Service saved, Action<string> note)
    {
        var spec = WithoutAddress(saved.Spec);
        if (!spec.IsOnNodes && !spec.ExternalIps().Any())
            return saved with { Spec = spec };
        note("without its node ports and external addresses");
        var fields = (spec.OtherFields ?? []).ExceptBy(ExternalFields, each => each.Key).ToDictionary();
        return saved with
        {
            Spec = spec with
            {
                Type = spec.IsOnNodes ? ServiceType.ClusterIP : spec.Type,
                Ports = [.. spec.Ports.Select(port => port with { NodePort = null })],
                LoadBalancerIp = null,
                LoadBalancerSourceRanges = [],
                ExternalTrafficPolicy = TrafficPolicy.Cluster,
                OtherFields = fields.Count == 0 ? null : fields,
            },
        };
    }

    /// <summary>Allocates what the Services lack, so that none gets a number that a later one of the restore keeps.</summary>
    public static IEnumerable<Service> Allocate(IReadOnlyList<Service> services, ClusterState now, Ipv6Plan? ipv6)
    {
        var state = services.Aggregate(now, (with, each) => with.With(each));
        foreach (var service in services)
        {
            // Admission reports any problem.
            var (allocated, problems) = Reconcile.Services.ServiceNumbers.Given(
                state,
                service,
                now.Find(service.Key) as Service,
                ipv6
            );
            state = state.With(allocated);
            yield return problems.Count == 0 ? allocated : service;
        }
    }

    static ServiceSpec WithoutAddress(ServiceSpec spec) =>
        spec.HasAddress ? spec with { ClusterIp = null, ClusterIps = [] } : spec;
}
