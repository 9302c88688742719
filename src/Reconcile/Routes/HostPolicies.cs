using Orchestrator.Model.Gateways;
using Orchestrator.Model.Services;
using Orchestrator.Model.Services.Nginx;
using Orchestrator.Model.State;

namespace Orchestrator.Reconcile.Routes;

/// <summary>
/// What an Ingress's annotations do to a whole host, and so to the routes of other objects. As with blocks, it never
/// changes a route of an older object of another namespace.
/// </summary>
sealed class HostPolicies(ClusterState state, IngressBackends backends, List<Route> routes)
{
    int _added;

    public List<Passthrough> Passthroughs { get; } = [];

    /// <summary>For each further name, the host whose certificate it may share.</summary>
    public List<(string Alias, Ingress Ingress)> Aliases { get; } = [];

    /// <summary>The older object of another namespace that keeps an Ingress from taking all of a host; null for none.</summary>
    public static Model.Meta.Resource? Rival(ClusterState state, Ingress ingress, string host) =>
        state
            .All<Ingress>(Ingress.KindName)
            .Where(other => other.Hosts().Contains(host) && IngressClasses.IsOurs(state, other))
            .Concat<Model.Meta.Resource>(GatewayRoutes.All(state).Where(other => other.Spec.Hostnames.Contains(host)))
            .FirstOrDefault(other => !RouteBlocks.HasRightOver(ingress, other));

    /// <param name="ingresses">Oldest first.</param>
    public void Apply(IEnumerable<Ingress> ingresses)
    {
        List<(Ingress Ingress, string Host)> hosts =
        [
            .. from ingress in ingresses
            where !ReferenceEquals(ingress.Nginx(), NginxSettings.None) && ingress.Nginx().Canary is null
            where RouteRestrictions.Of(state, ingress).Count == 0
            from host in ingress.Hosts()
            select (ingress, host),
        ];
        foreach (var (ingress, host) in hosts)
            AddAppRoot(ingress, host);
        // Each Ingress's own certificates first; then the oldest one's for the rest of the host.
        foreach (var ownOnly in (bool[])[true, false])
        {
            foreach (var (ingress, host) in hosts.Where(each => each.Ingress.Nginx().Access.Certificates is not null))
                RequireCertificates(ingress, host, ownOnly);
        }

        foreach (var (ingress, host) in hosts.Where(each => each.Host.Length > 0))
        {
            if (ingress.Nginx().PassesThrough)
                PassThrough(ingress, host);
            AddAliases(ingress, host);
        }
    }

    Route Own(Ingress ingress, string host, string path = "/", bool exact = false)
    {
        backends.All.TryAdd(IngressBackends.Nobody.Id, IngressBackends.Nobody);
        var id = $"{ingress.Namespace}/{ingress.Name}/{_added++}+host";
        return new Route(id, host, path, exact, IngressBackends.Nobody.Id, 0, IngressSettings.None);
    }

    void AddAppRoot(Ingress ingress, string host)
    {
        if (
            ingress.Nginx().AppRoot is { } root and not "/"
            && !routes.Exists(route =>
                route.Host == host
                && route.Path == "/"
                && (route.Exact || route.IsBlocked || !MayChange(ingress, route))
            )
        )
            routes.Add(
                Own(ingress, host, exact: true) with
                {
                    Policy = new() { Redirect = ("$scheme://$http_host" + root, 302) },
                }
            );
    }

    bool MayChange(Ingress ingress, Route route) =>
        RouteBlocks.HasRightOver(ingress, RouteBlocks.OwnerOf(state, route));

    void RequireCertificates(Ingress ingress, string host, bool ownOnly)
    {
        // Nothing of the host falls through to a route for every host.
        if (!ownOnly && Rival(state, ingress, host) is null)
            routes.Add(
                Own(ingress, host) with
                {
                    IsDefault = true,
                    Policy = new() { Status = 404 },
                }
            );
        NginxReferences references = new(state, ingress);
        for (var i = 0; i < routes.Count; i++)
        {
            var route = routes[i];
            if (route.Host != host || route.IsBlocked || route.Policy.Access?.Rules.Certificates is not null)
                continue;
            if (ownOnly ? RouteBlocks.OwnerOf(state, route).Key == ingress.Key : MayChange(ingress, route))
                routes[i] = route with
                {
                    Policy = route.Policy with { Access = references.WithCertificates(route.Policy.Access) },
                };
        }
    }

    void PassThrough(Ingress ingress, string host)
    {
        if (
            Passthroughs.Exists(each => each.Host == host)
            || routes.Exists(route => route.Host == host && !MayChange(ingress, route))
        )
            return;
        var paths = RouteReconciler.PathsOf(ingress).Where(each => each.Host == host).OrderBy(each => each.Path.Length);
        var service = paths.Select(each => each.Backend).Append(ingress.Spec.DefaultBackend).First()?.Service;
        var isBlocked = routes.Exists(route => route.Host == host && route.IsBlocked);
        routes.RemoveAll(route => route.Host == host);
        if (service is not null && !isBlocked)
            Passthroughs.Add(
                new(host, backends.Add(ingress.Namespace, service, IngressSettings.None, new()), ingress.Nginx().Access)
            );
        // Only the backend may end TLS for it, also where a wildcard certificate would let the ingress.
        routes.Add(
            Own(ingress, host) with
            {
                Only = RouteConditions.None with { Tls = false },
                Does = IngressRoutes.ToTls,
            }
        );
        routes.Add(Own(ingress, host) with { Policy = new() { Status = 421 } });
    }

    void AddAliases(Ingress ingress, string host)
    {
        foreach (var alias in ingress.Nginx().Aliases.Where(IsFree))
        {
            routes.AddRange([
                .. routes
                    .Where(route => route.Host == host)
                    .Select(route => route with { Id = $"{route.Id}+{alias}", Host = alias }),
            ]);
            Aliases.Add((alias, ingress));
        }

        var other = host.StartsWith("www.", StringComparison.Ordinal) ? host[4..] : "www." + host;
        if (!ingress.Nginx().RedirectsWww || host.StartsWith('*') || !IsFree(other))
            return;
        routes.Add(
            Own(ingress, other) with
            {
                Does = RouteActions.None with
                {
                    Redirect = new HttpRequestRedirect { Hostname = host, StatusCode = 308 },
                },
            }
        );
        Aliases.Add((other, ingress));
    }

    bool IsFree(string host) => !routes.Exists(route => route.Host == host);
}
