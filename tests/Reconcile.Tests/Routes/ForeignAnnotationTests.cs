using Orchestrator.Model.Services;

namespace Orchestrator.Reconcile.Tests.Routes;

/// <summary>Which annotations of other controllers block a path, a host, or nothing.</summary>
public sealed class ForeignAnnotationTests
{
    const string Nginx = "nginx.ingress.kubernetes.io/";
    const string Traefik = "traefik.ingress.kubernetes.io/";
    const string HAProxy = "haproxy-ingress.github.io/";

    [Theory]
    [InlineData("path", Nginx + "auth-type=basic")]
    [InlineData("path", Nginx + "auth-url=https://auth.example")]
    [InlineData("path", Nginx + "auth-url=https://auth.example", Nginx + "enable-global-auth=false")]
    [InlineData("path", Nginx + "whitelist-source-range=10.0.0.0/8")]
    [InlineData("path", Nginx + "allowlist-source-range=0.0.0.0/0")]
    [InlineData("path", Nginx + "denylist-source-range=0.0.0.0/0,::/0")]
    [InlineData("path", Nginx + "enable-modsecurity=yes")]
    [InlineData("path", Nginx + "configuration-snippet=deny all;")]
    [InlineData("path", "ingress.kubernetes.io/auth-secret=users")]
    [InlineData("path", "nginx.org/basic-auth-secret=users")]
    [InlineData("path", "nginx.org/location-snippets=deny all;")]
    [InlineData("path", "nginx.org/policies=allow")]
    [InlineData("path", "nginx.org/mergeable-ingress-type=minion")]
    [InlineData("path", "nginx.com/jwt-key=jwk")]
    [InlineData("path", Traefik + "router.middlewares=default-auth@kubernetescrd")]
    [InlineData("path", Traefik + "router.entryPoints=web, internal")]
    [InlineData("path", "traefik.frontend.auth.basic=guest:hash")]
    [InlineData("path", "haproxy.org/allow-list=10.0.0.0/8")]
    [InlineData("path", "haproxy.com/blacklist=10.0.0.0/8")]
    [InlineData("path", HAProxy + "oauth=oauth2_proxy")]
    [InlineData("path", HAProxy + "waf=modsecurity")]
    [InlineData("path", HAProxy + "config-backend=http-request deny")]
    [InlineData("path", "haproxy.router.openshift.io/ip_allowlist=10.0.0.0/8")]
    [InlineData("host", Nginx + "auth-tls-secret=default/ca")]
    [InlineData("host", Nginx + "auth-tls-secret=default/ca", Nginx + "auth-tls-verify-client=optional")]
    [InlineData("host", Nginx + "auth-tls-secret=default/ca", HAProxy + "auth-tls-verify-client=off")]
    [InlineData("host", Nginx + "server-snippet=deny all;")]
    [InlineData("host", Nginx + "ssl-passthrough=true")]
    [InlineData("host", "nginx.org/server-snippets=deny all;")]
    [InlineData("host", "appprotect.f5.com/app-protect-enable=True")]
    [InlineData("host", "appprotectdos.f5.com/app-protect-dos-resource=default/dos")]
    [InlineData("host", Traefik + "router.tls.options=default-mtls@kubernetescrd")]
    [InlineData("nothing", Nginx + "auth-tls-secret=default/ca", Nginx + "auth-tls-verify-client=off")]
    [InlineData("nothing", Nginx + "whitelist-source-range=0.0.0.0/0, ::/0")]
    [InlineData("nothing", Nginx + "configuration-snippet= ")]
    [InlineData("nothing", Nginx + "enable-modsecurity=false", Nginx + "ssl-passthrough=false")]
    [InlineData("nothing", Nginx + "auth-realm=Members", Nginx + "limit-whitelist=10.0.0.0/8")]
    [InlineData("nothing", "appprotect.f5.com/app-protect-enable=False", "appprotect.f5.com/app-protect-policy=p")]
    [InlineData("nothing", Traefik + "router.entrypoints=web,websecure")]
    [InlineData("nothing", HAProxy + "waf=modsecurity", HAProxy + "waf-mode=detect")]
    [InlineData("nothing", "example.com/auth-type=basic")]
    public void Annotations_block(string scope, params string[] annotations)
    {
        var found = ForeignAnnotations.OfRoute(Parsed(annotations));
        Assert.Equal(
            scope,
            found.Count == 0 ? "nothing"
                : found.Any(each => each.WholeHost) ? "host"
                : "path"
        );
    }

    [Theory]
    [InlineData(HAProxy + "auth-secret=users", true)]
    [InlineData("haproxy.org/backend-config-snippet=http-request deny", true)]
    [InlineData(Traefik + "service.middlewares=default-auth@kubernetescrd", true)]
    [InlineData(Nginx + "auth-type=basic", false)]
    public void On_a_Service_only_those_count_whose_controller_reads_Services(string annotation, bool blocks) =>
        Assert.Equal(blocks, ForeignAnnotations.OfService(Parsed(annotation)).Count > 0);

    internal static Dictionary<string, string> Parsed(params string[] annotations) =>
        annotations.Select(each => each.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]);
}
