using System.Collections.Frozen;
using System.Text;
using Yarp.ReverseProxy.Configuration;

namespace Orchestrator.Ingress.Express;

/// <summary>Finds the route of an ordinary request, as the pipeline would: of those that take its host and path the first. Made anew whenever the proxy has taken a table over.</summary>
sealed class ExpressRoutes(RequestCounts counts) : IConfigChangeListener
{
    const int LongestHost = 255, LongestPath = 1024;

    volatile Table _table = new([]);

    /// <returns>Null where the pipeline has to say what becomes of the request.</returns>
    public ExpressRoute? For(ReadOnlySpan<byte> host, ReadOnlySpan<byte> path)
    {
        if (host.Length > LongestHost || path.Length > LongestPath) return null;
        Span<char> text = stackalloc char[LongestHost + LongestPath];
        var name = text[..Encoding.ASCII.GetChars(host, text)];
        if (name.Contains(HostNames.Prefix, StringComparison.OrdinalIgnoreCase)) return null; // its routes have it in letters
        if (name.EndsWith('.')) return null; // only the pipeline matches it with a blocked host
        var place = text[name.Length..][..Encoding.ASCII.GetChars(path, text[name.Length..])];
        return _table.For(name, place) is { IsOrdinary: true } route ? route : null;
    }

    public void ConfigurationApplied(IReadOnlyList<IProxyConfig> proxyConfigs)
    {
        var backends = proxyConfigs.SelectMany(static config => config.Clusters).ToDictionary(static backend => backend.ClusterId, StringComparer.OrdinalIgnoreCase);
        _table = new Table([.. proxyConfigs.SelectMany(static config => config.Routes).OrderBy(static route => route.Order)
            .Select(route => new ExpressRoute(route, backends.GetValueOrDefault(route.ClusterId ?? ""), counts.Of(RouteConfigs.IngressOf(route))))
            .Where(static route => route.IsOpen)]);
    }

    public void ConfigurationLoaded(IReadOnlyList<IProxyConfig> proxyConfigs)
    {
    }

    public void ConfigurationLoadingFailed(IProxyConfigProvider configProvider, Exception exception)
    {
    }

    public void ConfigurationApplyingFailed(IReadOnlyList<IProxyConfig> proxyConfigs, Exception exception)
    {
    }

    /// <summary>The routes for each host that is named, and those for all others, the first first.</summary>
    sealed class Table
    {
        readonly ExpressRoute[] _others;
        readonly FrozenDictionary<string, ExpressRoute[]>.AlternateLookup<ReadOnlySpan<char>> _named;

        public Table(IReadOnlyList<ExpressRoute> routes)
        {
            _others = [.. routes.Where(static route => route.IsForMany)];
            _named = routes.Where(static route => !route.IsForMany).GroupBy(static route => route.Host, StringComparer.OrdinalIgnoreCase)
                .ToFrozenDictionary(static own => own.Key, own => own.Concat(_others.Where(other => other.TakesHost(own.Key))).OrderBy(static route => route.Order).ToArray(), StringComparer.OrdinalIgnoreCase)
                .GetAlternateLookup<ReadOnlySpan<char>>();
        }

        public ExpressRoute? For(ReadOnlySpan<char> host, ReadOnlySpan<char> path)
        {
            foreach (var route in _named.TryGetValue(host, out var own) ? own : _others)
                if (route.TakesPath(path) && (own is not null || route.TakesHost(host))) return route;
            return null;
        }
    }
}
