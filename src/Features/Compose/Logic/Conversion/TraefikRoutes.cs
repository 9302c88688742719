using System.Globalization;

namespace Orchestrator.Compose.Conversion;

/// <summary>Reads the Traefik routers in a service's labels as routes. What can't be enforced blocks its route.</summary>
sealed class TraefikRoutes(PodDraft pod)
{
    const string PortOption = "loadbalancer.server.port",
        SchemeOption = "loadbalancer.server.scheme";

    readonly TraefikLabels _project = pod.Project.Traefik;
    readonly List<TraefikObject> _backends = [.. TraefikLabels.ObjectsOf(pod.Service, "services")];
    readonly OrderedDictionary<RouteMatch, RouteDraft> _routes = [];

    /// <summary>A router with middlewares whose requests are not known: any other route may get them.</summary>
    Setting? _unknownGuard;

    public OrderedDictionary<RouteMatch, RouteDraft> Read()
    {
        if (TraefikLabels.IsTraefik(pod.Service))
            pod.Source["image"]
                .Warn(
                    "Traefik sees no containers here: the cluster's ingress serves their labels, and needs ports 80 and 443"
                        + (
                            TraefikLabels.IsReplaced(pod.Service)
                                ? ", which are not published. Remove this service"
                                : ""
                        )
                );
        if (!_project.IsEnabled(pod.Service))
            return [];
        foreach (var label in TraefikLabels.Of(pod.Service).Where(label => !IsRead(label.Name) && !IsDefault(label)))
            label.Warn("has no effect; write an Ingress, or publish the port");
        foreach (
            var router in TraefikLabels
                .ObjectsOf(pod.Service, "routers")
                .TakeWhile(_ => _routes.Count <= TraefikRule.MaxMatches)
        )
            Add(router);
        if (_routes.Count > TraefikRule.MaxMatches)
            pod.Source.Error($"its labels have more than {TraefikRule.MaxMatches} routes");
        BlockUnguarded();
        return _routes;
    }

    static bool IsRead(string label) =>
        label.ToLowerInvariant().Split('.', 5)
            is [_, "enable"]
                or [_, "docker" or "swarm", "network" or "lbswarm"]
                or [_, "http", "middlewares", _, _]
                or [_, "http", "services", _, PortOption or SchemeOption]
                or [
                    _,
                    "http",
                    "routers",
                    _,
                    "rule"
                    or "entrypoints"
                    or "middlewares"
                    or "service"
                    or "tls"
                    or "tls.certresolver"
                    or "tls.options",
                ];

    static bool IsDefault(Setting label) =>
        label.Name.EndsWith(".loadbalancer.passhostheader", StringComparison.OrdinalIgnoreCase)
        && TraefikLabels.IsTrue(label.Text);

    void BlockUnguarded()
    {
        foreach (var route in _routes.Values)
        {
            if (_unknownGuard is not null)
                route.Block(_unknownGuard, "a middleware of this router");
            if (_project.Unread is { } traefik)
                route.Block(
                    route.Origin,
                    $"the configuration file of {traefik}",
                    "mount it from the project as YAML, or remove that service"
                );
        }
    }

    void Add(TraefikObject router)
    {
        var origin = router.Options.GetValueOrDefault("rule") ?? router.Options.Values.First();
        var entryPoints = router.ListAt("entrypoints") is [_, ..] own ? own : _project.DefaultEntryPoints;
        var ports = entryPoints.Select(_project.PortOf).OfType<int>().ToList();
        List<string> middlewares = [.. Option("middlewares").SelectMany(TraefikLabels.Split).Distinct()];
        // A route that has no router for HTTP redirects to HTTPS by itself.
        if (ports is [80] && middlewares.Exists(_project.RedirectsToHttps))
            return;
        var backend =
            router["service"] is { } named
                ? _backends.Find(each =>
                    each.Name.Equals(TraefikLabels.LocalName(named), StringComparison.OrdinalIgnoreCase)
                )
            : _backends is [var only] ? only
            : null;
        var isTls =
            TraefikLabels.IsTrue(router["tls"])
            || router.Options.Keys.Any(key => key.StartsWith("tls.", StringComparison.Ordinal));
        var isRedirected = entryPoints.Any(each => _project.Option(each, "http.redirections.entrypoint.to").Any());
        RouteBackend wanted = new(PortOf(backend), backend?[SchemeOption] == "https");
        foreach (var match in Matches(router, origin, isGuard: middlewares.Count > 0))
        {
            var key = match with { Unsupported = null };
            var route = _routes[key] = _routes.GetValueOrDefault(key) ?? new(pod, key, origin, wanted);
            route.Middlewares.UnionWith(middlewares.Select(TraefikLabels.LocalName));
            route.HasHttp |= !isTls && !isRedirected && ports is not [443];
            route.Issuer ??= Option("tls.certresolver").FirstOrDefault();
            route.HasTls |= isTls || isRedirected || ports is [443] || route.Issuer is not null;
            string?[] unenforced =
            [
                match.Unsupported,
                entryPoints is [var first, ..] && ports is [] ? $"the entry point {first}" : null,
                Option("tls.options").Select(name => $"the TLS option {name}").FirstOrDefault(),
                backend is null && (router["service"] is not null || _backends.Count > 1)
                    ? $"the choice of the service {router["service"]}".TrimEnd()
                    : null,
                backend?[SchemeOption] is not (null or "http" or "https") and var scheme
                    ? $"the scheme {scheme}"
                    : null,
                .. middlewares
                    .Where(name => _project.Middleware(name) is not { } known || !route.TryApply(known))
                    .Select(name => $"the middleware {name}"),
            ];
            if (unenforced.OfType<string>().FirstOrDefault() is { } what)
                route.Block(origin, what);
            else if (pod.Project.IsFinal)
                CheckBackend(route, wanted, origin);
        }

        // An entry point adds its own to those of its routers.
        IEnumerable<string> Option(string name) =>
            entryPoints
                .SelectMany(each => _project.Option(each, $"http.{name}"))
                .Prepend(router[name])
                .OfType<string>();
    }

    /// <summary>An Ingress has one backend for HTTP and HTTPS, and either router's may be the wrong one for the other.</summary>
    static void CheckBackend(RouteDraft route, RouteBackend wanted, Setting origin)
    {
        if ((route.Backend.Port, route.Backend.IsHttps) != (wanted.Port, wanted.IsHttps))
            route.Block(
                origin,
                $"the choice between {route.Backend} and {wanted}",
                "give the routers of one host and path the same service"
            );
        else if (wanted.KnownPort is null && origin == route.Origin)
            origin.Warn(
                $"routes to port 80, because no port of the service is known; set traefik.http.services.NAME.{PortOption}"
            );
    }

    List<RouteMatch> Matches(TraefikObject router, Setting origin, bool isGuard)
    {
        List<RouteMatch> matches;
        try
        {
            matches = router["rule"] is { } rule ? TraefikRule.Parse(rule) : [new(Unsupported: "the default rule")];
        }
        catch (FormatException invalid)
        {
            // Docker starts the service all the same.
            matches = [new(Unsupported: $"this rule ({invalid.Message})")];
        }

        // To block one without a host would take the requests of all other projects.
        var unknown = matches.FindAll(each => each is { Host: null, Unsupported: not null });
        if (unknown is [var first, ..])
            origin.Warn(
                $"{first.Unsupported} is not supported, so nothing is routed by it; use Host, Path and PathPrefix"
            );
        if (isGuard && unknown.Count > 0)
            _unknownGuard = origin;
        return [.. matches.Except(unknown)];
    }

    int? PortOf(TraefikObject? backend)
    {
        var texts = backend?[PortOption] is { } own
            ? [own]
            : pod.Source["expose"]
                .Texts.Concat(pod.Source["ports"].Items.Select(port => $"{port["target"].Text}"))
                .Concat(pod.Project.ImageOf(pod.Service)?.Ports ?? []);
        var ports = texts.Select(text =>
            ushort.TryParse(text.Split('/', '-')[0], CultureInfo.InvariantCulture, out var port) && port > 0
                ? port
                : (int?)null
        );
        return ports.Min();
    }
}
