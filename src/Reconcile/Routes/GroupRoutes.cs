using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Routes;

/// <summary>What a group adds to the route table.</summary>
sealed class GroupRoutes
{
    /// <summary>Leaves each rank of hosts room for the routes of the largest group.</summary>
    const int RoutesPerRank = 1 << 22;

    const int MaxHostLength = 255;

    static readonly Memo<RouteGroup, GroupRoutes> Computed = new(static (state, group) => new(state, group));

    GroupRoutes(ClusterState state, RouteGroup group)
    {
        List<Ingress> ingresses = [.. group.Members.Select(each => each.Ingress).OfType<Ingress>()];
        IngressBackends backends = new(state);
        var routes = new IngressRoutes(state, ingresses, backends).Compute();
        foreach (var backend in group.Members.SelectMany(each => each.Backends).Append(BackendSource.Blocked))
            backends.All.TryAdd(backend.Id, backend);

        // Blocks go by the paths as they are written, so they come first.
        PathSyntax syntax = new(ingresses);
        var all = new RouteBlocks(state, ingresses)
            .Apply([.. routes, .. group.Members.SelectMany(each => each.Routes)])
            .ConvertAll(route =>
                route.IsBlocked ? route : syntax.Apply(() => RouteBlocks.OwnerOf(state, route), route)
            );
        HostPolicies hosts = new(state, backends, all);
        Routes = InOrder(hosts.Apply(ingresses));
        Passthroughs = hosts.Passthroughs;

        // The pods of the others would still get health checks.
        var used = Routes.SelectMany(BackendsOf).Concat(Passthroughs.Select(each => each.Backend)).ToHashSet();
        Backends = [.. backends.All.Values.Where(each => used.Contains(each.Id))];
        var aliases = hosts.Aliases.ToLookup(each => each.Ingress.Key, each => each.Alias);
        Certificates = ingresses.ToDictionary(
            ingress => ingress.Key,
            ingress =>
                (RankedCertificate[])
                    [
                        .. Ranked(RouteCertificates.Of(state, ingress, aliases[ingress.Key]), CertificateRank.Own),
                        .. Ranked(
                            LogicModules.All.SelectMany(module => module.SharedCertificates(state, ingress)),
                            CertificateRank.Preview
                        ),
                    ]
        );
    }

    public IReadOnlyList<Route> Routes { get; }

    public IReadOnlyList<BackendSource> Backends { get; }

    public IReadOnlyList<Passthrough> Passthroughs { get; }

    /// <summary>By Ingress.</summary>
    public Dictionary<ResourceKey, RankedCertificate[]> Certificates { get; }

    public static GroupRoutes Of(ClusterState state, RouteGroup group) => Computed.Get(state, group);

    // Routes of two groups compete only through a wildcard, so the rank of their hosts orders them.
    static List<Route> InOrder(List<Route> routes) =>
        [
            .. routes
                .OrderBy(RankOfHost)
                .ThenByDescending(route => route.Exact)
                .ThenByDescending(route => route.Rank ?? route.Path.Length)
                .ThenBy(route => route.IsDefault)
                .ThenBy(route => route.Rank is not null)
                .ThenByDescending(route => route.Path.Length)
                .ThenByDescending(route => route.Only.Method is not null)
                .ThenByDescending(route => route.Only.Headers.Count)
                .ThenByDescending(route => route.Only.Query.Count)
                .Select((route, index) => route with { Order = (RankOfHost(route) * RoutesPerRank) + index }),
        ];

    public static int RankOfHost(Route route) =>
        route.Host switch
        {
            "" => MaxHostLength + 1,
            ['*', ..] => Math.Max(1, MaxHostLength - route.Host.Length),
            _ => 0,
        };

    static IEnumerable<string?> BackendsOf(Route route) =>
        [
            route.Backend,
            route.Policy.Canary?.Backend,
            route.Policy.FallbackBackend,
            route.Policy.Access?.AuthBackend,
            .. route.Policy.Mirrors.Select(each => each.Backend),
        ];

    // Any Ingress may ask to be shown for all hosts, so that part of a certificate ranks last.
    static IEnumerable<RankedCertificate> Ranked(IEnumerable<SiteCertificate> certificates, CertificateRank named) =>
        from certificate in certificates
        from hosts in certificate.Hosts.GroupBy(host => host.Length > 0)
        select new RankedCertificate(
            hosts.Key ? named : CertificateRank.AllHosts,
            certificate with
            {
                Hosts = [.. hosts],
            }
        );
}

/// <summary>Of two certificates for one host, the lower one is served.</summary>
enum CertificateRank
{
    Own,
    Preview,
    Gateway,
    AllHosts,
}

readonly record struct RankedCertificate(CertificateRank Rank, SiteCertificate Certificate);
