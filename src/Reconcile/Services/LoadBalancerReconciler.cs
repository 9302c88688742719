using Orchestrator.Model;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Services;

/// <summary>
/// Gives services of type LoadBalancer addresses of the pools, and each address a node that answers for it on the link (<see cref="AnnouncingNodes"/>). Both stay as long as they can: an address while its pool has it.
/// Source: MetalLB, "Layer 2 mode".
/// </summary>
public static class LoadBalancerReconciler
{
    /// <param name="ipv6">The cluster's own IPv6 addresses, of which a pool gives none; null where there are none.</param>
    public static Plan Reconcile(ClusterState state, Ipv6Plan? ipv6 = null)
    {
        var pools = state.All<IpAddressPool>(IpAddressPool.KindName).OrderBy(pool => pool.Namespace, StringComparer.Ordinal).ThenBy(pool => pool.Name, StringComparer.Ordinal)
            .SelectMany(pool => pool.Spec.Addresses.Select(AddressSpan.Parse).OfType<AddressSpan>().Select(span => (Span: span, Pool: pool))).ToList();
        var all = state.All<Service>(Service.KindName).Where(service => service.Spec.Type == ServiceType.LoadBalancer || service.Status.LoadBalancer.Ingress.Count > 0)
            .Where(IsOurs)
            .OrderBy(service => service.Metadata.CreationTimestamp).ThenBy(service => service.Namespace, StringComparer.Ordinal).ThenBy(service => service.Name, StringComparer.Ordinal).ToList();
        var nodes = state.All<Node>(Node.KindName).ToList();
        // Of an address that a node or a pod has, nobody else may say that it is his.
        List<AddressSpan> held =
        [
            .. nodes.SelectMany(node => node.Status.Addresses).Select(each => AddressSpan.NumberOf(each.Address)).OfType<UInt128>().Select(number => new AddressSpan(number, number)),
            .. nodes.Select(node => node.Spec.PodCidr is { } range ? AddressSpan.Parse(range) : null).OfType<AddressSpan>(),
            .. Nodes.VirtualIp.All(state).Select(vip => AddressSpan.NumberOf(vip.Address)).OfType<UInt128>().Select(number => new AddressSpan(number, number)),
            .. ipv6 is null ? [] : (AddressSpan[])[AddressSpan.Of(ipv6.Prefix)],
        ];
        var given = Given(all.Where(service => service.Spec.Type == ServiceType.LoadBalancer).ToList(), pools, held);
        AnnouncingNodes announcing = new(state, nodes);
        List<Operation> operations = [];
        foreach (var service in all)
        {
            var addresses = service.Spec.Families.Where(family => given.ContainsKey((service.Key, family))).Select(family => AddressSpan.TextOf(given[(service.Key, family)])).ToList();
            var status = service.Status with
            {
                LoadBalancer = new LoadBalancerStatus { Ingress = [.. addresses.Select(address => new LoadBalancerIngress { Ip = address })] },
                AnnouncedBy = addresses.Count == 0 || state.IsCopy() ? null : announcing.For(service, addresses),
            };
            if (!ModelJson.Same(status, service.Status)) operations.Add(new UpdateStatus(service with { Status = status }));
        }

        return operations.Count == 0 ? Plan.Nothing : new Plan(operations);
    }

    // The first release dropped the class. A service that is announced keeps its address when it gets the class again.
    static bool IsOurs(Service service) => service.Spec.LoadBalancerClass() is null
        || service.Spec.Type != ServiceType.LoadBalancer || service.Status.AnnouncedBy is not null;

    // Who has one keeps it; then those that ask for one, then the others, the oldest first; an address of each of a service's families.
    static Dictionary<(ResourceKey, IpFamily), UInt128> Given(List<Service> services, List<(AddressSpan Span, IpAddressPool Pool)> pools, List<AddressSpan> held)
    {
        var (given, taken) = (new Dictionary<(ResourceKey, IpFamily), UInt128>(), new HashSet<UInt128>());
        var wanted = services.Where(CanHaveWhatItAsksFor).SelectMany(service => service.Spec.Families.Select(family => (Service: service, Family: family, Asked: AskedOf(service, family)))).ToList();
        foreach (var (service, family, asked) in wanted)
        {
            var kept = service.Status.Addresses.Select(AddressSpan.NumberOf).OfType<UInt128>().Where(number => AddressSpan.FamilyOf(number) == family).Cast<UInt128?>().FirstOrDefault();
            if (kept is { } number && (asked ?? number) == number) Give(service, family, number);
        }

        foreach (var (service, family, asked) in wanted.Where(each => !given.ContainsKey((each.Service.Key, each.Family))))
        {
            // Annotations never move an address: released versions ignored them, and clients use the one that it has.
            var annotated = MetalLb.RequestedAddresses(service)?.FirstOrDefault(each => each is { } address && AddressSpan.FamilyOf(address) == family);
            if ((asked ?? annotated) is { } number) Give(service, family, number);
        }

        foreach (var (service, family, _) in wanted.Where(each => each.Asked is null && !given.ContainsKey((each.Service.Key, each.Family))))
        {
            if (MetalLb.RequestedAddresses(service) is not null) continue;
            var named = MetalLb.RequestedPool(service);
            foreach (var (span, _) in pools.Where(pool => (named is null ? pool.Pool.Spec.AutoAssign : pool.Pool.Name == named) && AddressSpan.FamilyOf(pool.Span.First) == family))
            {
                if (FirstFree(span) is not { } free) continue;
                Give(service, family, free);
                break;
            }
        }

        return given;

        UInt128? FirstFree(AddressSpan span)
        {
            for (var number = span.First; number <= span.Last; number++)
            {
                if (held.FindIndex(range => range.Contains(number)) is >= 0 and var by)
                {
                    if (held[by].Last >= span.Last) return null;
                    number = held[by].Last; // past it
                    continue;
                }

                if (IsGood(number) && !taken.Contains(number)) return number;
                if (number == UInt128.MaxValue) return null;
            }

            return null;
        }

        void Give(Service service, IpFamily family, UInt128 number)
        {
            if (pools.Any(pool => pool.Span.Contains(number)) && IsGood(number) && !held.Exists(range => range.Contains(number)) && taken.Add(number)) given[(service.Key, family)] = number;
        }
    }

    // RFC 4291, section 2.6.1: the first of a subnet is all its routers'.
    static bool IsGood(UInt128 number) => AddressSpan.FamilyOf(number) == IpFamily.IPv4 || (ulong)number != 0;

    static UInt128? AskedOf(Service service, IpFamily family) =>
        service.Spec.LoadBalancerIp is { } text && AddressSpan.NumberOf(text) is { } number && AddressSpan.FamilyOf(number) == family ? number : null;

    static bool CanHaveWhatItAsksFor(Service service) =>
        service.Spec.LoadBalancerIp is not { } text || (AddressSpan.NumberOf(text) is { } number && service.Spec.Families.Contains(AddressSpan.FamilyOf(number)));
}
