using System.Net;
using Orchestrator.Model.Services;
using Orchestrator.NodeAgent.Networking.Firewall;
using Orchestrator.NodeAgent.Networking.Netlink;

namespace Orchestrator.NodeAgent.Networking;

/// <summary>Where the cluster's ranges overlap the networks of this machine's LAN, VPN or Docker.</summary>
public sealed class RangeConflicts
{
    /// <summary>A route as wide as 10.0.0.0/8 is a catch-all, and does not say that a part of it is in use.</summary>
    const int CatchAllPrefix = 8;

    static readonly string[] Alternatives =
    [
        "10.42.0.0/16",
        "10.123.0.0/16",
        "172.30.0.0/16",
        "172.16.0.0/16",
        "192.168.128.0/17",
        "198.18.0.0/16",
    ];

    readonly List<HostRoute> _routes = HostRoutes.List();

    /// <param name="isNewCluster">Its range can still be chosen.</param>
    public HostProblem? OfPods(IPNetwork range, bool isNewCluster)
    {
        if (Overlapping(new(range)).FirstOrDefault() is not { } route)
            return null;
        var remedy = isNewCluster
            ? $"on all servers, pass `--cluster-cidr {FreeRange()?.ToString() ?? "CIDR"}`"
            : "move that network or remove the route, or create the cluster with another --cluster-cidr";
        return new(
            $"the pod CIDR {range} overlaps this machine's route {route}; {remedy}",
            route.To.PrefixLength > CatchAllPrefix
        );
    }

    public IPNetwork? FreeRange() =>
        Alternatives.Select(AddressRange.Parse).FirstOrDefault(each => !Overlapping(each).Any())?.ToNetwork();

    public HostProblem? OfServices() =>
        Overlapping(new(ServiceNetwork.Range)).FirstOrDefault() is { } route
            ? new(
                $"the Service CIDR {ServiceNetwork.Range} overlaps this machine's route {route}; "
                    + (
                        route.To.PrefixLength > CatchAllPrefix
                            ? "the route stays, but a Service's port hides that of a host with the same address"
                            : "add a narrower route for any host in that CIDR"
                    ),
                IsFatal: false
            )
            : null;

    internal IEnumerable<HostRoute> With(AddressRange range) =>
        Overlapping(range).Where(route => route.To.PrefixLength > CatchAllPrefix);

    /// <summary>Whether a route of ours to this range would replace or hide another.</summary>
    internal bool Covers(AddressRange range) => With(range).Any(route => route.To.PrefixLength <= range.PrefixLength);

    // VPNs split the default route into halves.
    IEnumerable<HostRoute> Overlapping(AddressRange range) =>
        _routes
            .Where(route =>
                route.To.PrefixLength >= CatchAllPrefix
                && (route.To.ToNetwork().Contains(range.First) || range.ToNetwork().Contains(route.To.First))
            )
            .OrderBy(route => route.To.PrefixLength == CatchAllPrefix)
            .ThenBy(route => route.To.PrefixLength);
}
