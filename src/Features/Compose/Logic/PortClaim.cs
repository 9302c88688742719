using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;

namespace Orchestrator.Compose;

/// <summary>A port of the nodes that an object takes.</summary>
/// <param name="Address">Empty for all addresses but loopback.</param>
/// <param name="IsOnEveryNode">False if only its pods' nodes lose it.</param>
public sealed record PortClaim(string Protocol, string Address, int Port, bool IsOnEveryNode)
{
    public static IEnumerable<PortClaim> Of(Resource resource) =>
        resource is Service service
            ? from address in service.Spec.ExternalIps()
            from port in service.Spec.Ports
            select new PortClaim($"{port.Protocol}", address, port.Port, true)
            : from container in ProjectChanges.PodSpecOf(resource)?.Containers ?? []
            from port in container.Ports
            where port.HostPort is not null
            select new PortClaim($"{port.Protocol}", port.HostIP ?? "", port.HostPort ?? 0, false);

    /// <param name="address">Of a listener; empty for all.</param>
    public bool Overlaps(string address) => Address.Length == 0 || address.Length == 0 || address == Address;
}
