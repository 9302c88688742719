using Orchestrator.Model.Services.Nginx;

namespace Orchestrator.Model.Services;

/// <summary>An access restriction that an annotation asks for and that the ingress does not enforce.</summary>
/// <param name="Key">The annotation.</param>
/// <param name="Feature">What it asks for, to be used in a sentence.</param>
/// <param name="WholeHost">Its controller applies it to every path of the host, also those of other objects.</param>
public sealed record Restriction(string Key, string Feature, bool WholeHost)
{
    /// <summary>Follows the annotation's key in a sentence.</summary>
    public string Why { get; init; } = $"asks for {Feature}, which this ingress does not enforce";
}

/// <summary>
/// Classifies the annotations of other ingress controllers. Those in <see cref="Rules"/> restrict access, so their
/// routes are blocked; all others only have no effect. On an Ingress, <see cref="NginxAnnotations"/> are exempt.
/// Sources: the annotation references of ingress-nginx, F5 NGINX, Traefik 1 to 3, both HAProxy controllers and the
/// OpenShift router.
/// </summary>
public static class ForeignAnnotations
{
    /// <param name="ReadsServices">The controller also reads its annotations from the backend Service.</param>
    /// <param name="MatchesText">For the controller, the prefix /admin also matches /admin.php.</param>
    sealed record Controller(string Prefix, bool ReadsServices = false, bool MatchesText = false);

    /// <summary>Whether an annotation is switched off, by its value or by another one with the same prefix.</summary>
    delegate bool IsOff(string value, Func<string, string> sibling);

    /// <param name="Names">Without the prefix; a star at either end stands for any text.</param>
    sealed record Rule(string Feature, string[] Names, bool WholeHost = false, IsOff? IsOff = null);

    static readonly Controller[] Controllers =
    [
        new("nginx.ingress.kubernetes.io/"),
        new("ingress.kubernetes.io/", ReadsServices: true),
        new("nginx.org/", MatchesText: true),
        new("nginx.com/", MatchesText: true),
        new("appprotect.f5.com/", MatchesText: true),
        new("appprotectdos.f5.com/", MatchesText: true),
        new("traefik.ingress.kubernetes.io/", ReadsServices: true, MatchesText: true),
        new("traefik.frontend.", MatchesText: true),
        new("traefik.backend."),
        new("haproxy.org/", ReadsServices: true),
        new("haproxy.com/", ReadsServices: true),
        new("haproxy-ingress.github.io/", ReadsServices: true),
        new("haproxy.router.openshift.io/"),
    ];

    // A name counts under every prefix: the controllers share most of them, and some share a prefix.
    // The first rule that has a name decides.
    static readonly Rule[] Rules =
    [
        new("authentication", ["auth-type", "auth-secret", "basic-auth-secret", "auth.*"]),
        new("external authentication", ["auth-url", "oauth"]),
        new("external authentication", ["enable-global-auth"], IsOff: IsFalse),
        new("JWT validation", ["jwt-key"]),
        new(
            "client certificates",
            ["auth-tls-secret", "auth-tls-verify-client", "auth-tls-match-cn"],
            WholeHost: true,
            // "optional" is not off: the backend then trusts headers about the certificate, which a client could forge.
            IsOff: static (_, sibling) => sibling("auth-tls-verify-client") == "off"
        ),
        new("client certificates", ["client-ca"], WholeHost: true),
        new("TLS options such as client certificates", ["router.tls.options"], WholeHost: true),
        new("TLS passthrough, where the backend checks clients", ["ssl-passthrough"], WholeHost: true, IsOff: IsFalse),
        new(
            "a source allow list",
            [
                "whitelist-source-range",
                "allowlist-source-range",
                "whitelist",
                "allow-list",
                "ip_whitelist",
                "ip_allowlist",
                "whitelist.sourcerange",
                "whitelistsourcerange",
            ],
            IsOff: static (value, _) => Items(value).Contains("0.0.0.0/0") && Items(value).Contains("::/0")
        ),
        new("a source deny list", ["denylist-source-range", "blacklist", "deny-list"]),
        new("a condition on requests", ["route-acl", "http-header-match", "http-header-match-regex", "allowed-hosts"]),
        new(
            "a listener that may be private",
            ["router.entrypoints", "frontend-entry-points", "entrypoints", "listen-ports", "listen-ports-ssl"],
            IsOff: static (value, _) =>
                Items(value).All(static name => name is "web" or "websecure" or "http" or "https" or "80" or "443")
        ),
        new("a web application firewall", ["enable-modsecurity", "enable-owasp-core-rules"], IsOff: IsFalse),
        new("a web application firewall", ["waf"], IsOff: static (_, sibling) => sibling("waf-mode") == "detect"),
        new(
            "a web application firewall",
            ["app-protect-enable", "app-protect-policy"],
            WholeHost: true,
            IsOff: static (_, sibling) => IsFalse(sibling("app-protect-enable"), sibling)
        ),
        new("a web application firewall", ["app-protect-dos-resource"], WholeHost: true),
        new("policies that may restrict access", ["policies", "cr-backend"]),
        new("middlewares that may restrict access", ["router.middlewares", "service.middlewares"]),
        new("the restrictions of a master Ingress", ["mergeable-ingress-type"], IsOff: static (value, _) =>
            value == "master"
        ),
        new("a snippet that may restrict access", ["server-snippet", "server-snippets"], WholeHost: true),
        new("a snippet that may restrict access", ["*-snippet", "*-snippets", "config-*"]),
    ];

    /// <summary>Annotations that turn paths into regular expressions or case-insensitive text prefixes.</summary>
    static readonly string[] PathSyntax = ["use-regex", "rewrite-target", "path-regex", "path-type"];

    /// <summary>Whether an annotation belongs to another ingress controller.</summary>
    public static bool IsForeign(string key) => ControllerOf(key) is not null;

    /// <summary>The restrictions among the annotations of an HTTPRoute, by key.</summary>
    public static IReadOnlyList<Restriction> OfRoute(IReadOnlyDictionary<string, string> annotations) =>
        [.. Restrictions(annotations).OrderBy(each => each.Key, StringComparer.Ordinal)];

    /// <summary>Those that are not implemented, and those that are, but have a value that can't be used.</summary>
    public static IReadOnlyList<Restriction> OfIngress(Ingress ingress) =>
        [
            .. OfRoute(ingress.Metadata.Annotations).Where(each => !NginxAnnotations.IsImplemented(each.Key)),
            .. ingress.NginxProblems().Where(each => NginxAnnotations.Restricts(each.Key)).Select(AsRestriction),
        ];

    public static Restriction AsRestriction(AnnotationProblem problem) =>
        new(
            problem.Key,
            "an invalid setting",
            problem.Key.Split('/')[^1] is var name
                && (name == "ssl-passthrough" || name.StartsWith("auth-tls-", StringComparison.Ordinal))
        )
        {
            Why = problem.Why,
        };

    /// <summary>The restrictions among the annotations of a Service. They apply to the routes that lead to it.</summary>
    public static IReadOnlyList<Restriction> OfService(IReadOnlyDictionary<string, string> annotations) =>
        [
            .. OfRoute(annotations)
                .Where(each => ControllerOf(each.Key) is { ReadsServices: true })
                .Select(each => each with { WholeHost = false }),
        ];

    /// <summary>Whether the annotations are for a controller that matches a prefix by text, not by path segment.</summary>
    public static bool MatchesText(IReadOnlyDictionary<string, string> annotations) =>
        annotations.Any(each =>
            ControllerOf(each.Key) is { } controller
            && (
                controller.MatchesText
                || (PathSyntax.Contains(each.Key[controller.Prefix.Length..]) && each.Value != "false")
            )
        );

    static IEnumerable<Restriction> Restrictions(IReadOnlyDictionary<string, string> annotations)
    {
        foreach (var (key, value) in annotations)
        {
            if (ControllerOf(key) is not { Prefix: var prefix } || string.IsNullOrWhiteSpace(value))
                continue;
            var rule = Array.Find(Rules, rule => rule.Names.Any(name => Matches(name, key[prefix.Length..])));
            if (rule is not null && rule.IsOff?.Invoke(value.Trim(), Sibling) != true)
                yield return new Restriction(key, rule.Feature, rule.WholeHost);

            string Sibling(string name) => annotations.GetValueOrDefault(prefix + name, "").Trim();
        }
    }

    static Controller? ControllerOf(string key) =>
        Array.Find(Controllers, each => key.StartsWith(each.Prefix, StringComparison.OrdinalIgnoreCase));

    // Traefik ignores case in names.
    static bool Matches(string pattern, string name) =>
        pattern switch
        {
            ['*', .. var end] => name.EndsWith(end, StringComparison.OrdinalIgnoreCase),
            [.. var start, '*'] => name.StartsWith(start, StringComparison.OrdinalIgnoreCase),
            _ => name.Equals(pattern, StringComparison.OrdinalIgnoreCase),
        };

    // What Go's strconv.ParseBool reads as false. Any other value leaves the restriction on.
    static bool IsFalse(string value, Func<string, string> _) =>
        value is "false" or "False" or "FALSE" or "f" or "F" or "0";

    static string[] Items(string value) => value.Split([',', ' ', '\n'], StringSplitOptions.RemoveEmptyEntries);
}
