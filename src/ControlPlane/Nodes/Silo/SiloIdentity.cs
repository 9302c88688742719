using System.Net;
using Orchestrator.Model.State;

namespace Orchestrator.ControlPlane.Nodes.Silo;

/// <summary>
/// Orleans takes a silo's generation from the wall clock, and stops one whose address has had a higher generation. After
/// a boot with a clock that was ahead, the server could not join until that date.
/// </summary>
sealed class SiloIdentity(string name, IPEndPoint endpoint, ClusterState state) : ILocalSiloDetails
{
    public const string Cluster = "orchestrator";

    public string Name => name;

    public string ClusterId => Cluster;

    public string DnsHostName { get; } = Dns.GetHostName();

    public SiloAddress SiloAddress { get; } =
        SiloAddress.New(
            endpoint,
            StoreMembershipTable
                .Addresses(state)
                .Where(earlier => earlier.Endpoint.Equals(endpoint))
                .Select(earlier => earlier.Generation + 1)
                .Append(SiloAddress.AllocateNewGeneration())
                .Max()
        );

    public SiloAddress GatewayAddress => null!; // as in Orleans without a gateway port
}
