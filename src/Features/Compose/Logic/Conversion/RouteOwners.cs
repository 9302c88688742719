namespace Orchestrator.Compose.Conversion;

/// <summary>
/// Finds the hosts and paths that several services have routers for. Each gets an Ingress, and the ingress serves only
/// one of those, which must not be the one without the other's restrictions.
/// </summary>
sealed class RouteOwners
{
    readonly Dictionary<RouteMatch, (List<string> Services, HashSet<string> Guards)> _routes = [];

    /// <param name="services">Also those that are not selected, which may be running.</param>
    public RouteOwners(TraefikLabels labels, IEnumerable<ServiceShape> services)
    {
        foreach (var service in services.Where(labels.IsEnabled))
        {
            foreach (var router in TraefikLabels.ObjectsOf(service, "routers"))
                Add(labels, service, router);
        }
    }

    public void Check(ServiceShape service, RouteMatch match, RouteDraft route)
    {
        if (
            route.IsBlocked
            || !_routes.TryGetValue(match, out var known)
            || known.Services.Find(name => name != service.Name) is not { } other
        )
            return;
        if (known.Guards.FirstOrDefault(name => !route.Middlewares.Contains(name)) is { } guard)
            route.Block(
                route.Origin,
                $"the middleware {guard}, which another service has for this host and path,",
                "add it here, or remove one of the routers"
            );
        else
            route.Origin.Warn(
                $"the service {other} has this host and path too, and only one of them gets the requests"
            );
    }

    void Add(TraefikLabels labels, ServiceShape service, TraefikObject router)
    {
        var middlewares = router.ListAt("middlewares");
        var entryPoints = router.ListAt("entrypoints") is [_, ..] own ? own : labels.DefaultEntryPoints;
        // One that only redirects gets no Ingress.
        if (
            entryPoints.Select(labels.PortOf).OfType<int>().ToList() is [80]
            && middlewares.Any(labels.RedirectsToHttps)
        )
            return;
        foreach (var match in MatchesOf(router).Select(each => each with { Unsupported = null }))
        {
            if (!_routes.TryGetValue(match, out var known))
                known = _routes[match] = ([], new(StringComparer.OrdinalIgnoreCase));
            if (known.Services.LastOrDefault() != service.Name)
                known.Services.Add(service.Name);
            known.Guards.UnionWith(middlewares.Where(MayRestrict).Select(TraefikLabels.LocalName));
        }

        bool MayRestrict(string name) =>
            labels.Middleware(name)?.Options.Keys.All(option => option.Split('.')[0] is "compress" or "stripprefix")
            != true;
    }

    static List<RouteMatch> MatchesOf(TraefikObject router)
    {
        try
        {
            return router["rule"] is { } rule ? TraefikRule.Parse(rule) : [];
        }
        catch (FormatException)
        {
            return []; // the conversion of its own service reports it
        }
    }
}
