using System.Runtime.CompilerServices;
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

    readonly Lazy<ILookup<string, Ingress>> _byHost = new(() =>
        ingresses
            .SelectMany(each => each.Hosts(), (each, host) => (each, host))
            .ToLookup(pair => pair.host, pair => pair.each)
    );
    readonly Dictionary<(string Namespace, string Host), List<(int Length, string Literal)>> _literals = [];

    static readonly ConditionalWeakTable<IngressSpec, PathIndex> Indexes = [];

    public static IEnumerable<IngressPath> WrittenOn(Ingress ingress, string host) => IndexOf(ingress).ByHost[host];

    /// <param name="path">As <see cref="RouteReconciler.PathsOf"/> gives it.</param>
    public static IEnumerable<IngressPath> WrittenAs(Ingress ingress, string host, string path) =>
        IndexOf(ingress).ByPath[(host, path)];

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
        var onHost = _byHost.Value[route.Host];
        if (onHost.First().Namespace == ingress.Namespace || !_withRegex[route.Host].Contains(ingress.Namespace))
            return null;
        if (!_literals.TryGetValue((ingress.Namespace, route.Host), out var literals))
            _literals[(ingress.Namespace, route.Host)] = literals = [
                .. onHost
                    .Where(each => each.Namespace == ingress.Namespace)
                    .SelectMany(each => WrittenOn(each, route.Host))
                    .Select(Normalized)
                    .Select(path => (path.Length, Literal(path))),
            ];
        var own = Literal(route.Path);
        return literals
            .Where(each =>
                each.Length >= route.Path.Length && own.StartsWith(each.Literal, StringComparison.OrdinalIgnoreCase)
            )
            .Min(each => each.Literal.Length);

        static string Literal(string path) => PathPatterns.Bounds(path)?.Text ?? path;
    }

    static IngressPath? Written(Ingress ingress, string host, string path) =>
        WrittenAs(ingress, host, path).FirstOrDefault();

    static string Normalized(IngressPath path) => RoutePaths.Read(path.Path, path.PathType == IngressPathType.Exact);

    static PathIndex IndexOf(Ingress ingress) => Indexes.GetValue(ingress.Spec, static spec =>
        {
            var all = spec
                .Rules.SelectMany(rule => rule.Http?.Paths ?? [], (rule, path) => (Host: rule.Host ?? "", Path: path))
                .ToList();
            return new(
                all.ToLookup(each => each.Host, each => each.Path),
                all.ToLookup(each => (each.Host, Normalized(each.Path)), each => each.Path)
            );
        });

    sealed record PathIndex(ILookup<string, IngressPath> ByHost, ILookup<(string, string), IngressPath> ByPath);
}
