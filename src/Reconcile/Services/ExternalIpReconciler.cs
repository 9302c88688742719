using System.Net;
using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Services;

/// <summary>
/// Grants each port of an external IP to one Service: the one that has it, or else the oldest. Addresses that the
/// cluster hands out itself go to none.
/// </summary>
static class ExternalIpReconciler
{
    /// <summary>The condition of a Service that was not granted all of them.</summary>
    const string Conflict = "ExternalIPConflict";

    public static bool Concerns(Service service) =>
        service.Status.ExternalPorts.Count > 0
        || service.Spec.ExternalIps().Any()
        || service.Status.Conditions.IsTrue(Conflict);

    /// <param name="pods">The range of pods' addresses.</param>
    public static Plan Reconcile(ClusterState state, IPNetwork pods, Ipv6Plan? ipv6, DateTimeOffset now)
    {
        var all = state.All<Service>(Service.KindName).ToList();
        var services = all.Where(Concerns).OrderBy(each => each.Metadata.CreationTimestamp).ToList();
        if (services.Count == 0)
            return Plan.Nothing;
        List<AddressSpan> reserved =
        [
            AddressSpan.Of(ServiceNetwork.Range),
            AddressSpan.Of(pods),
            .. ipv6 is null ? [] : (AddressSpan[])[AddressSpan.Of(ipv6.Prefix)],
            .. state
                .All<IpAddressPool>(IpAddressPool.KindName)
                .SelectMany(pool => pool.Spec.Addresses.Select(AddressSpan.Parse))
                .OfType<AddressSpan>(),
        ];
        var balanced = all.SelectMany(each => each.Status.Addresses).ToHashSet();
        var holders = services
            .SelectMany(service => Wanted(service).Select(port => (Port: port, Service: service)))
            .Where(each =>
                !balanced.Contains(each.Port.Ip)
                && AddressSpan.NumberOf(each.Port.Ip) is { } number
                && !reserved.Exists(span => span.Contains(number))
            )
            .OrderByDescending(each => each.Service.Status.ExternalPorts.Contains(each.Port))
            .DistinctBy(each => each.Port)
            .ToDictionary(each => each.Port, each => each.Service.Key);
        return new Plan([
            .. from service in services
            let status = Observed(
                service,
                Wanted(service).ToLookup(port => holders.GetValueOrDefault(port) == service.Key),
                now
            )
            where !ModelJson.Same(status, service.Status)
            select new UpdateStatus(service with { Status = status }),
        ]);
    }

    static ServiceStatus Observed(Service service, ILookup<bool, ExternalPort> byGrant, DateTimeOffset now)
    {
        var denied = string.Join(", ", byGrant[false].Select(each => IpFamilies.WithPort(each.Ip, each.Port)));
        var conflict = new Condition
        {
            Type = Conflict,
            Status = ConditionStatus.True,
            Reason = "AddressInUse",
            Message = $"not served, because another Service or the cluster's own address ranges have it: {denied}",
            LastTransitionTime = now,
        };
        return service.Status with
        {
            ExternalPorts = [.. byGrant[true]],
            Conditions =
                denied.Length > 0
                    ? service.Status.Conditions.With(conflict)
                    : [.. service.Status.Conditions.Where(each => each.Type != Conflict)],
        };
    }

    static IEnumerable<ExternalPort> Wanted(Service service) =>
        (
            from text in service.Spec.HasAddress ? service.Spec.ExternalIps() : []
            where EndpointAddresses.IsAllowed(text, IpFamilies.Of(text))
            from port in service.Spec.Ports
            select new ExternalPort(IPAddress.Parse(text).ToString(), port.Port, port.Protocol)
        ).Distinct();
}
