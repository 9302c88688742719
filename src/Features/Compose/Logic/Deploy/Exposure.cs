using System.Text.Json.Nodes;
using Orchestrator.Compose.Conversion;
using static Orchestrator.Compose.Deploy.ReleaseDraft;

namespace Orchestrator.Compose.Deploy;

/// <summary>Reads from manifests how a release can be reached from outside.</summary>
static class Exposure
{
    /// <summary>Stands for every port, in a pod with the node's network.</summary>
    public const string AllPorts = "all";

    const string Nginx = "nginx.ingress.kubernetes.io/";

    /// <summary>Such as <c>5432/tcp</c> at every address of a node, or <c>192.0.2.1:5432/tcp</c>. Loopback does not count.</summary>
    public static IEnumerable<string> PortsOf(JsonNode? manifest)
    {
        var (spec, pod) = (manifest?["spec"], ProjectChanges.WrittenTemplateOf(manifest)?["spec"]);
        if (pod?["hostNetwork"] is not null)
            return [AllPorts];
        if (spec?["externalIPs"] is not null || (string?)spec?["type"] is "NodePort" or "LoadBalancer")
            return Items(spec, "ports").Select(port => NameOf(port, "port"));
        return from container in Items(pod, "containers")
            from port in Items(container, "ports")
            let address = (string?)port["hostIP"]
            where port["hostPort"] is not null && address is not ("::1" or ['1', '2', '7', '.', ..])
            select (address is null ? "" : $"{address}:") + NameOf(port, "hostPort");

        static string NameOf(JsonObject port, string number) =>
            $"{port[number]}/{((string?)port["protocol"] ?? "TCP").ToLowerInvariant()}";
    }

    public static Route RouteOf(JsonObject ingress)
    {
        var (annotations, path) = (ingress["metadata"]?["annotations"], ReleaseRoutes.PathOf(ingress));
        return new(ReleaseRoutes.HostOf(ingress) ?? "", $"{path["path"]}".Split("(/|$)")[0], ServiceOf(ingress))
        {
            IsExact = (string?)path["pathType"] == "Exact",
            HasTls = ingress["spec"]?["tls"] is not null,
            HasLogin = annotations?[Nginx + "auth-type"] is not null,
            IsBlocked = annotations?[RouteDraft.Blocker] is not null,
            IsRedirect = annotations?[Nginx + "permanent-redirect"] is not null,
            Sources = ((string?)annotations?[Nginx + "allowlist-source-range"])?.Split(','),
        };
    }

    /// <param name="Host">Empty for all hosts.</param>
    public sealed record Route(string Host, string Path, string? Service)
    {
        public bool IsExact { get; init; }

        public bool HasTls { get; init; }

        public bool HasLogin { get; init; }

        public bool IsBlocked { get; init; }

        public bool IsRedirect { get; init; }

        /// <summary>Null for all.</summary>
        public string[]? Sources { get; init; }

        public string Name => Host + (Path == "/" && Host.Length > 0 ? "" : Path);

        /// <summary>Whether a request gets to a service at all.</summary>
        public bool IsOpen => !IsBlocked && !IsRedirect;

        /// <summary>The one of these routes that gets this one's requests.</summary>
        public Route? ServedBy(IEnumerable<Route> routes) =>
            routes
                .Where(other =>
                    (other.Host == Host || other.Host.Length == 0 || other.Host == $"*.{Host.Split('.', 2)[^1]}")
                    && (
                        other.IsExact
                            ? IsExact && other.Path == Path
                            : Path.StartsWith(other.Path, StringComparison.Ordinal)
                    )
                )
                .MaxBy(other => (other.Host == Host, other.Host.Length, other.IsExact, other.Path.Length));

        /// <summary>What this one asks of a request, and its successor does not; null if there is nothing.</summary>
        public string? GuardMissingIn(Route next) =>
            !next.IsOpen ? null
            : IsBlocked && next is { HasLogin: false, Sources: null } ? "its access rule"
            : HasLogin && !next.HasLogin ? "its login"
            : Sources is not null && next.Sources?.All(Sources.Contains) != true ? "its list of allowed addresses"
            : null;
    }
}
