using Orchestrator.Model.Services;
using Orchestrator.Model.Services.Nginx;

namespace Orchestrator.Reconcile.Routes;

/// <summary>
/// How the paths of Ingresses match. In ingress-nginx, one Ingress with use-regex or rewrite-target turns all paths of
/// its host into regular expressions that ignore case, tried from the longest. Here that stays within its namespace.
/// </summary>
/// <param name="ingresses">Oldest first.</param>
sealed class PathSyntax(IReadOnlyList<Ingress> ingresses)
{
    /// <summary>The namespaces with regular expressions, by host.</summary>
    readonly ILookup<string, string> _withRegex = (
        from ingress in ingresses
        where IsRegex(ingress) && ingress.Nginx().Canary is null
        from host in ingress.Hosts()
        select (Host: host, ingress.Namespace)
    ).ToLookup(each => each.Host, each => each.Namespace);

    public static bool IsRegex(Ingress ingress) =>
        ingress.Nginx() is { UsesRegex: true } or { RewriteTarget: not null };

    /// <summary>Why a path of an Ingress with regular expressions is not served; null if it is.</summary>
    /// <param name="path">As <see cref="RouteReconciler.PathsOf"/> gives it.</param>
    public static string? Problem(Ingress ingress, string host, string path) =>
        IsRegex(ingress) && Written(ingress, host, path) is { } written && PathPatterns.Bounds(path) is not null
            ? LinearRegex.Problem(written.Path)
            : null;

    /// <summary>For a route that is not blocked.</summary>
    public Route Apply(Func<Model.Meta.Resource> ownerOf, Route route)
    {
        var isGuarded = route.Policy.Access is not null;
        if ((!isGuarded && !_withRegex.Contains(route.Host)) || route.IsDefault || ownerOf() is not Ingress ingress)
            return route;
        var written = Written(ingress, route.Host, route.Path);
        var isText = written is { PathType: IngressPathType.ImplementationSpecific };
        // What is guarded gets the widest reading that ingress-nginx would give it.
        var isRegex = isGuarded ? _withRegex.Contains(route.Host) : _withRegex[route.Host].Contains(ingress.Namespace);
        if (!isRegex || written is null || (route.Exact && !IsRegex(ingress)))
            return route with { TextPrefix = isGuarded && isText && written?.Path is [.., not '/'] };
        var text = RoutePaths.Read(written.Path);
        route = route with { Rank = RankOf(ingress, route) };
        if (PathPatterns.Bounds(text) is not var (literal, segments))
            return route.Exact
                ? route
                : route with
                {
                    Path = isText && !isGuarded ? text : route.Path,
                    TextPrefix = true,
                };
        if (LinearRegex.Problem(text) is not null) // only a neighbour has made it one
            return isGuarded ? route.AsBlocked() with { Path = segments, Exact = false } : route;
        return route with
        {
            Exact = false,
            Regex = new PathRegex("^" + LinearRegex.Translate(text), IgnoreCase: true, literal),
        };
    }

    /// <summary>
    /// A long expression must not take what an older namespace serves on the host, so that of a younger one counts as
    /// long as its literal prefix. The paths that it comes before in its own namespace move back with it.
    /// </summary>
    int? RankOf(Ingress ingress, Route route)
    {
        var onHost = ingresses.Where(each => each.Hosts().Contains(route.Host)).ToList();
        if (onHost[0].Namespace == ingress.Namespace || !_withRegex[route.Host].Contains(ingress.Namespace))
            return null;
        return onHost
            .Where(each => each.Namespace == ingress.Namespace)
            .SelectMany(each => RouteReconciler.PathsOf(each, withDefault: false))
            .Where(each => each.Host == route.Host && each.Path.Length >= route.Path.Length)
            .Select(each => Literal(each.Path))
            .Where(literal => Literal(route.Path).StartsWith(literal, StringComparison.OrdinalIgnoreCase))
            .Min(literal => literal.Length);

        static string Literal(string path) => PathPatterns.Bounds(path)?.Text ?? path;
    }

    static IngressPath? Written(Ingress ingress, string host, string path) =>
        ingress
            .Spec.Rules.Where(rule => (rule.Host ?? "") == host)
            .SelectMany(rule => rule.Http?.Paths ?? [])
            .FirstOrDefault(each => RoutePaths.Read(each.Path, each.PathType == IngressPathType.Exact) == path);
}
