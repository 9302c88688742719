using Orchestrator.Model.Certificates;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Autoscaling;
using Orchestrator.Reconcile.Certificates;
using Orchestrator.Reconcile.Services;

namespace Orchestrator.Reconcile.Routes;

/// <summary>
/// Computes the whole route table from the Ingress and HTTPRoute objects and the endpoints of their services. Named hosts come before wildcards before none, exact paths
/// before prefixes, longer ones before shorter ones, then what asks for a method, for more headers, for more of the query; of equals the older one.
/// Source: Kubernetes Ingress, "Path types" and "Hostname wildcards"; Gateway API, HTTPRouteRule.
/// </summary>
public static class RouteReconciler
{
    /// <param name="ports">Of the ingress that the table is for.</param>
    public static RouteTable Compute(ClusterState state, IngressPorts ports = default)
    {
        var sleepers = Awakening.Sleepers(state);
        var ingresses = OldestFirst(state);
        // Of many services few are behind an ingress, and this is done for every change.
        var slices = EndpointSliceReconciler.ByService(
            state, [.. ingresses.SelectMany(ingress => IngressBackends.ServicesOf(state, ingress)), .. GatewayRoutes.ServicesOf(state)]);
        IngressBackends backends = new(state, slices, sleepers);
        var gateways = GatewayRoutes.Compute(state, slices, sleepers, ports);
        HashSet<string> secured =
            [.. ingresses.SelectMany(ingress => RouteCertificates.Of(state, ingress, [])).Concat(gateways.Certificates).SelectMany(each => each.Hosts)];
        var routes = new IngressRoutes(state, ingresses, backends).Compute(host => GatewayRoutes.IsNamed(secured, host) || secured.Contains(""));
        foreach (var backend in gateways.Backends.Append(Backend.Blocked)) backends.All.TryAdd(backend.Id, backend);

        // Blocks go by the paths as they are written, so they come first.
        PathSyntax syntax = new(ingresses);
        var all = new RouteBlocks(state, ingresses).Apply([.. routes, .. gateways.Routes])
            .ConvertAll(route => route.IsBlocked ? route : syntax.Apply(() => RouteBlocks.OwnerOf(state, route), route));
        HostPolicies hosts = new(state, backends, all);
        all = hosts.Apply(ingresses);

        // The pods of the others would still get health checks.
        var used = all.SelectMany(BackendsOf).Concat(hosts.Passthroughs.Select(each => each.Backend)).ToHashSet();
        var ordered = all
            .OrderBy(route => route.Host.Length == 0 ? 2 : route.Host.StartsWith('*') ? 1 : 0)
            .ThenByDescending(route => route.Host.StartsWith('*') ? route.Host.Length : 0)
            .ThenByDescending(route => route.Exact)
            .ThenByDescending(route => route.Rank ?? route.Path.Length)
            .ThenBy(route => route.IsDefault)
            .ThenBy(route => route.Rank is not null)
            .ThenByDescending(route => route.Path.Length)
            .ThenByDescending(route => route.Only.Method is not null)
            .ThenByDescending(route => route.Only.Headers.Count)
            .ThenByDescending(route => route.Only.Query.Count)
            .Select((route, order) => route with { Order = order })
            .ToList();
        return new RouteTable(state.Revision, ordered, [.. backends.All.Values.Where(each => used.Contains(each.Id))], Certificates(),
            [.. state.All<Challenge>(Challenge.KindName).Where(challenge => challenge.IsOurs())])
        {
            Passthroughs = hosts.Passthroughs,
            Protected = ClusterAddresses.Of(state),
            HostOwners = [.. HostOwners.Of(state).SelectMany(owners => owners, (owners, name) => (owners.Key, name))],
        };

        // Any Ingress may ask to be shown for all hosts: those that a gateway names come first.
        IReadOnlyList<SiteCertificate> Certificates()
        {
            var aliases = hosts.Aliases.ToLookup(each => each.Ingress.Key, each => each.Alias);
            var own = ingresses.SelectMany(ingress => RouteCertificates.Of(state, ingress, aliases[ingress.Key]))
                .Concat(ingresses.SelectMany(ingress => PreviewWildcard.Of(state, ingress))).ToList();
            return [.. For(static host => host.Length > 0), .. gateways.Certificates, .. For(static host => host.Length == 0)];

            IEnumerable<SiteCertificate> For(Func<string, bool> which) => own.Select(each => each with { Hosts = [.. each.Hosts.Where(which)] }).Where(static each => each.Hosts.Count > 0);
        }
    }

    static IEnumerable<string?> BackendsOf(Route route) =>
        [route.Backend, route.Policy.Canary?.Backend, route.Policy.FallbackBackend, route.Policy.Access?.AuthBackend,
            .. route.Policy.Mirrors.Select(each => each.Backend)];

    /// <summary>Those that are for the ingresses here, without foreign hosts and cut to the limits. Of two that want the same, the older one has it.</summary>
    public static IReadOnlyList<Ingress> OldestFirst(ClusterState state) =>
    [
        .. state.All<Ingress>(Ingress.KindName).Where(ingress => IngressClasses.IsOurs(state, ingress))
            .Select(ingress => HostOwners.WithoutForeign(state, ingress)).OfType<Ingress>().Select(ingress => RouteLimits.Truncate(state, ingress))
            .OrderBy(ingress => ingress.Metadata.CreationTimestamp).ThenBy(ingress => ingress.Namespace, StringComparer.Ordinal).ThenBy(ingress => ingress.Name, StringComparer.Ordinal),
    ];

    /// <summary>What an Ingress asks for.</summary>
    internal static IEnumerable<(string Host, string Path, bool Exact, IngressBackend Backend)> PathsOf(Ingress ingress, bool withDefault = true)
    {
        foreach (var rule in ingress.Spec.Rules)
        {
            foreach (var path in rule.Http?.Paths ?? [])
                yield return (rule.Host ?? "", RoutePaths.Read(path.Path, path.PathType == IngressPathType.Exact), path.PathType == IngressPathType.Exact, path.Backend);
        }

        if (withDefault && ingress.Spec.DefaultBackend is { } backend) yield return ("", "/", false, backend);
    }

    /// <summary>The pods behind a port of a service that requests go to.</summary>
    /// <param name="waits">Requests wait for a pod to start, rather than go to one that stops.</param>
    internal static List<Destination> Destinations(ClusterState state, ILookup<(string, string), EndpointSlice> slices, Service service, ServicePort port, bool waits)
    {
        var there = from slice in slices[(service.Namespace, service.Name)]
                    where slice.Family == service.Spec.Families[0] // a pod of both families is one destination
                    from target in slice.RoutedPorts()
                    where target.Name == port.Name && target.Protocol == port.Protocol
                    from endpoint in slice.Endpoints
                    where !waits || EndpointSliceReconciler.IsReady(endpoint)
                    select (Endpoint: endpoint, target.Port);
        return
        [
            .. from each in EndpointSliceReconciler.Taking([.. there], static each => each.Endpoint)
               from address in each.Endpoint.Addresses
               orderby address
               select new Destination(each.Endpoint.TargetRef is { Kind: Pod.KindName, Uid: { } uid } ? uid : address, IpFamilies.WithPort(address, each.Port), CanaryPercent(state, service.Namespace, each.Endpoint)),
        ];
    }

    static int CanaryPercent(ClusterState state, string @namespace, Endpoint endpoint) =>
        endpoint.TargetRef is { Kind: Pod.KindName, Name: { } name } && state.Find<Pod>(Pod.KindName, @namespace, name)?.Metadata.Controller() is { Kind: ReplicaSet.KindName } owner
        && state.Find<ReplicaSet>(ReplicaSet.KindName, @namespace, owner.Name) is { } set ? Canary.PercentOf(set) ?? 0 : 0;
}
