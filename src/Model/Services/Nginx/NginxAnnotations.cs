using System.Collections.Frozen;
using System.Runtime.CompilerServices;

namespace Orchestrator.Model.Services.Nginx;

/// <summary>Reads the annotations of ingress-nginx that are implemented. Source: its annotation reference.</summary>
public static class NginxAnnotations
{
    public const string Prefix = "nginx.ingress.kubernetes.io/";

    const int MaxSeconds = 86_400;
    const int MaxRequests = 1_000_000;
    const string UsualCorsHeaders =
        "DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization";

    /// <summary>An invalid value of one of these blocks the route.</summary>
    static readonly FrozenSet<string> Restricting = Names(
        "auth-type auth-secret auth-secret-type auth-realm auth-url auth-method auth-signin auth-signin-redirect-param",
        "auth-response-headers auth-request-redirect auth-always-set-cookie auth-proxy-set-headers satisfy",
        "auth-tls-secret auth-tls-verify-client auth-tls-verify-depth auth-tls-match-cn auth-tls-error-page",
        "auth-tls-pass-certificate-to-upstream whitelist-source-range allowlist-source-range denylist-source-range",
        "ssl-passthrough ssl-redirect force-ssl-redirect backend-protocol proxy-ssl-secret proxy-ssl-verify proxy-ssl-name",
        "limit-rps limit-rpm limit-connections limit-burst-multiplier limit-whitelist proxy-body-size canary"
    );

    static readonly FrozenSet<string> Others = Names(
        "use-regex rewrite-target x-forwarded-prefix upstream-vhost app-root from-to-www-redirect server-alias",
        "permanent-redirect permanent-redirect-code temporal-redirect temporal-redirect-code default-backend",
        "enable-cors cors-allow-origin cors-allow-methods cors-allow-headers cors-expose-headers",
        "cors-allow-credentials cors-max-age proxy-connect-timeout proxy-read-timeout proxy-send-timeout",
        "affinity session-cookie-name session-cookie-path session-cookie-domain session-cookie-max-age",
        "session-cookie-expires session-cookie-samesite session-cookie-secure upstream-hash-by",
        "canary-weight canary-weight-total canary-by-header canary-by-header-value canary-by-header-pattern canary-by-cookie"
    );

    /// <summary>The table is computed for every change of the cluster, and objects are immutable.</summary>
    static readonly ConditionalWeakTable<Ingress, Reading> Readings = [];

    /// <summary>The names, without the prefix.</summary>
    public static IEnumerable<string> Implemented => Restricting.Concat(Others);

    public static bool IsImplemented(string key) => IsAmong(Restricting, key) || IsAmong(Others, key);

    public static bool Restricts(string key) => IsAmong(Restricting, key);

    public static NginxSettings Nginx(this Ingress ingress) => Readings.GetValue(ingress, Read).Settings;

    public static IReadOnlyList<AnnotationProblem> NginxProblems(this Ingress ingress) =>
        Readings.GetValue(ingress, Read).Problems;

    static FrozenSet<string> Names(params string[] lines) => lines.SelectMany(line => line.Split(' ')).ToFrozenSet();

    static bool IsAmong(FrozenSet<string> names, string key) =>
        key.StartsWith(Prefix, StringComparison.Ordinal) && names.Contains(key[Prefix.Length..]);

    static Reading Read(Ingress ingress)
    {
        if (!ingress.Metadata.Annotations.Keys.Any(IsImplemented))
            return new Reading(NginxSettings.None, []);
        AnnotationReader read = new(ingress);
        NginxSettings settings = new()
        {
            Access = NginxAccess.Read(read),
            UsesRegex = read.Flag("use-regex") == true,
            RewriteTarget = read.Template("rewrite-target", withGroups: true),
            ForwardedPrefix = WithoutVariables(read, "x-forwarded-prefix"),
            UpstreamHost = WithoutVariables(read, "upstream-vhost", "$service_name", "$namespace", "$ingress_name"),
            SslRedirect = read.Flag("ssl-redirect"),
            ForceSslRedirect = read.Flag("force-ssl-redirect") == true,
            Redirect = Redirect(read, "temporal-redirect", 302) ?? Redirect(read, "permanent-redirect", 301),
            AppRoot =
                read.Line("app-root") is { } root && !root.StartsWith('/')
                    ? read.Reject<string>("app-root", "must start with /")
                    : read.Line("app-root"),
            RedirectsWww = read.Flag("from-to-www-redirect") == true,
            Aliases = Aliases(read),
            PassesThrough = read.Flag("ssl-passthrough") == true,
            Cors = Cors(read),
            BodyLimit = read.Size("proxy-body-size") ?? 0,
            Limits = Limits(read),
            Canary = Canary(read),
            FallbackService = read.Reference("default-backend"),
            Upstream = Upstream(read),
        };
        if (settings.PassesThrough && (settings.Access.HasAuthentication || settings.Access.Certificates is not null))
            read.Reject<string>(
                "ssl-passthrough",
                "leaves the connection encrypted, so the Ingress's authentication can't be enforced"
            );
        return new Reading(settings, [.. read.Problems.Distinct()]);
    }

    static string? WithoutVariables(AnnotationReader read, string name, params string[] allowed) =>
        read.Line(name) is { } text
        && allowed
            .Aggregate(text, (rest, each) => rest.Replace(each, "", StringComparison.Ordinal))
            .Contains('$', StringComparison.Ordinal)
            ? read.Reject<string>(name, "has a variable that is not supported")
            : read.Line(name);

    static (string, int)? Redirect(AnnotationReader read, string name, int usual) =>
        read.Template(name, withGroups: true) is { } url ? (url, read.Number(name + "-code", 308, 300) ?? usual) : null;

    static string[] Aliases(AnnotationReader read)
    {
        string[] aliases =
        [
            .. read.List("server-alias")
                .SelectMany(each => each.ToLowerInvariant().Split(' ', StringSplitOptions.RemoveEmptyEntries)),
        ];
        return Array.TrueForAll(aliases, alias =>
            Uri.CheckHostName(alias is ['*', '.', .. var rest] ? rest : alias) == UriHostNameType.Dns
        )
            ? aliases
            : read.Reject<string[]>(
                "server-alias",
                "must be a list of host names; regular expressions are not supported"
            ) ?? [];
    }

    static CorsRules? Cors(AnnotationReader read) =>
        read.Flag("enable-cors") != true
            ? null
            : new CorsRules(
                read.Text("cors-allow-origin") is null ? ["*"] : read.List("cors-allow-origin"),
                read.Line("cors-allow-methods") ?? "GET, PUT, POST, DELETE, PATCH, OPTIONS",
                read.Line("cors-allow-headers") ?? UsualCorsHeaders,
                read.Line("cors-expose-headers") ?? "",
                read.Flag("cors-allow-credentials") ?? true,
                read.Number("cors-max-age", int.MaxValue) ?? 1_728_000
            );

    static List<ClientLimit> Limits(AnnotationReader read)
    {
        var (multiplier, exempt) = (
            read.Number("limit-burst-multiplier", 1000, 1) ?? 5,
            read.Ranges("limit-whitelist")
        );
        return
        [
            .. from each in ((string Name, int Seconds)[])
                [("limit-connections", 0), ("limit-rps", 1), ("limit-rpm", 60)]
            let requests = read.Number(each.Name, MaxRequests) ?? 0
            where requests > 0
            select new ClientLimit(requests, each.Seconds, (requests * multiplier) + 1, exempt), // nginx's burst is beyond the first
        ];
    }

    static CanaryRules? Canary(AnnotationReader read) =>
        read.Flag("canary") != true
            ? null
            : new CanaryRules(
                read.Token("canary-by-header") ?? "",
                read.Text("canary-by-header-value") ?? "",
                read.Pattern("canary-by-header-pattern") ?? "",
                read.Token("canary-by-cookie") ?? "",
                (double)(read.Number("canary-weight", int.MaxValue) ?? 0)
                    / (read.Number("canary-weight-total", int.MaxValue, 1) ?? 100)
            );

    static UpstreamRules Upstream(AnnotationReader read)
    {
        var protocol = read.OneOf("backend-protocol", "HTTP", "HTTPS", "GRPC", "GRPCS", "AUTO_HTTP");
        var (tls, secret) = (protocol is "HTTPS" or "GRPCS", read.Reference("proxy-ssl-secret"));
        var verifies = read.OneOf("proxy-ssl-verify", "on", "off") == "on";
        if (tls && verifies && secret is null)
            read.Reject<string>("proxy-ssl-verify", "needs proxy-ssl-secret, with the CAs");
        return new UpstreamRules
        {
            Http2 = protocol is "GRPC" or "GRPCS",
            Tls = tls,
            TlsSecret = tls ? secret : null,
            TlsVerify = tls && verifies,
            TlsName = WithoutVariables(read, "proxy-ssl-name") ?? "",
            ConnectTimeoutSeconds = Seconds("proxy-connect-timeout"),
            IdleTimeoutSeconds = Math.Max(Seconds("proxy-read-timeout"), Seconds("proxy-send-timeout")),
            HashKey = read.Template("upstream-hash-by") ?? "",
            Cookie = read.OneOf("affinity", "cookie") is null
                ? null
                : new AffinityCookie(
                    read.Token("session-cookie-name") ?? "",
                    read.Line("session-cookie-path") ?? "",
                    read.Token("session-cookie-domain") ?? "",
                    read.Number("session-cookie-max-age", int.MaxValue) ?? 0,
                    read.Number("session-cookie-expires", int.MaxValue) ?? 0,
                    read.OneOf("session-cookie-samesite", "None", "Lax", "Strict") ?? "",
                    read.Flag("session-cookie-secure") == true
                ),
        };

        int Seconds(string name) => Math.Min(read.Number(name, int.MaxValue) ?? 0, MaxSeconds);
    }

    sealed record Reading(NginxSettings Settings, IReadOnlyList<AnnotationProblem> Problems);
}
