using System.Text;
using System.Text.RegularExpressions;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;

namespace Orchestrator.Compose.Conversion;

/// <param name="KnownPort">Null if neither the file nor the image names a port.</param>
sealed record RouteBackend(int? KnownPort, bool IsHttps)
{
    public int Port => KnownPort ?? 80;

    public override string ToString() => $"{(IsHttps ? "https" : "http")} on port {Port}";
}

/// <summary>
/// The Ingress of one host and path. Traefik has a router for HTTP and another for HTTPS where we have one route, which
/// gets the restrictions of both.
/// </summary>
sealed class RouteDraft(PodDraft pod, RouteMatch match, Setting origin, RouteBackend backend)
{
    const string Nginx = "nginx.ingress.kubernetes.io/";

    /// <summary>The ingress responds with 503 for a route that has it.</summary>
    public const string Blocker = "traefik.ingress.kubernetes.io/router.middlewares";

    readonly SortedDictionary<string, string> _annotations = new(StringComparer.Ordinal);
    string? _stripped,
        _users;

    public RouteBackend Backend => backend;

    public Setting Origin => origin;

    public bool IsBlocked => _annotations.ContainsKey(Blocker);

    /// <summary>Of all its routers.</summary>
    public HashSet<string> Middlewares { get; } = new(StringComparer.OrdinalIgnoreCase);

    public bool HasHttp { get; set; }

    public bool HasTls { get; set; }

    /// <summary>The name of Traefik's certificate resolver, and so of a ClusterIssuer.</summary>
    public string? Issuer { get; set; }

    string Name => $"{pod.Service.ObjectName}-{ComposeNames.Hash($"{match.Host} {match.Path} {match.IsExact}")}";

    public void Block(Setting cause, string what, string remedy = "remove it, or write an Ingress")
    {
        _annotations.TryAdd(Blocker, what);
        cause.Warn($"{what} is not enforced here, so its route responds with 503; {remedy}");
    }

    /// <returns>False if it can't be enforced.</returns>
    public bool TryApply(TraefikObject middleware) =>
        middleware.Options.Keys.All(option => TryApply(middleware, option));

    public void Write(string serviceName)
    {
        var manifests = pod.Project.Manifests;
        if (_users is not null)
        {
            var data = Json.Object(("auth", Convert.ToBase64String(Encoding.UTF8.GetBytes(_users))));
            manifests.Add(Secret.KindName, Name, origin, pod.Service.Name, Json.Object(("data", data)));
        }

        if (!HasHttp)
            Set("force-ssl-redirect", "true");
        else if (HasTls && !_annotations.ContainsKey(Nginx + "force-ssl-redirect"))
            _annotations[IngressSettings.TlsRedirectKey] = "false"; // a router asks for HTTP
        if (backend.IsHttps)
            Set("backend-protocol", "HTTPS");
        var service = Json.Object(("name", serviceName), ("port", Json.Object(("number", backend.Port))));
        var path = Json.Object(
            ("path", _stripped is null ? match.Path ?? "/" : $"{Regex.Escape(_stripped)}(/|$)(.*)"),
            // Like PathPrefix, this type has the access rules of /admin cover /admin.php.
            ("pathType", match.IsExact ? "Exact" : "ImplementationSpecific"),
            ("backend", Json.Object(("service", service)))
        );
        var spec = Json.Object(
            ("ingressClassName", "orch"),
            (
                "tls",
                HasTls && match.Host is { } host
                    ? Json.List(Json.Object(("hosts", Json.Strings(host)), ("secretName", Certificate(host))))
                    : null
            ),
            ("rules", Json.List(Json.Object(("host", match.Host), ("http", Json.Object(("paths", Json.List(path)))))))
        );
        manifests
            .Add("Ingress", Name, origin, pod.Service.Name, Json.Object(("spec", spec)))
            .Set(("annotations", Json.Map(_annotations)));
    }

    string Certificate(string host)
    {
        var (secret, target) = ($"tls.{host}", pod.Project.Target);
        ResourceKey source = Issuer is null
            ? new(Secret.KindName, target.Namespace, secret)
            : new(
                ClusterIssuer.KindName,
                "",
                _annotations[ComposeNames.IssuerAnnotation] = ComposeNames.ObjectName(Issuer)
            );
        if (target.Cluster?.CertificateSources.Contains(source) != true)
            origin.Warn(
                Issuer is null
                    ? $"HTTPS needs the certificate of {host}: `orch create secret tls {secret} -n {target.Namespace}`"
                    : $"HTTPS needs a ClusterIssuer named {source.Name}, in place of Traefik's resolver"
            );
        return secret;
    }

    bool TryApply(TraefikObject middleware, string option)
    {
        var list = middleware.ListAt(option);
        switch (option, list)
        {
            case ("redirectscheme.scheme", ["https"]):
                return Set("force-ssl-redirect", "true");
            case
            ("redirectscheme.permanent", _)
            or
            ("redirectscheme.port", ["443"])
            or ("basicauth.removeheader", ["true"]):
                return true;
            case ("compress", _):
                _annotations["ingress.orchestrator/compression"] = "true";
                return true;
            case ("ipallowlist.sourcerange" or "ipwhitelist.sourcerange", [_, ..]):
                return Set("allowlist-source-range", string.Join(',', list));
            case ("basicauth.realm", [var realm]):
                return Set("auth-realm", realm) && middleware["basicauth.users"] is not null;
            case ("basicauth.users", [_, ..]):
                var users = string.Join('\n', list);
                return (_users ??= users) == users && Set("auth-type", "basic") && Set("auth-secret", Name);
            case ("stripprefix.prefixes", _)
                when match is { IsExact: false, Path: { } path }
                    && list.Any(each => each.TrimEnd('/') == path.TrimEnd('/')):
                _stripped = path.TrimEnd('/');
                return Set("rewrite-target", "/$2") && Set("x-forwarded-prefix", _stripped);
            default:
                return false;
        }
    }

    /// <returns>False if it has another value already.</returns>
    bool Set(string name, string value) =>
        _annotations.TryAdd(Nginx + name, value) || _annotations[Nginx + name] == value;
}
