using Orchestrator.Reconcile.Routes;
using static Orchestrator.Ingress.Tests.Nginx.ManifestSite;

namespace Orchestrator.Ingress.Tests.Nginx;

/// <summary>Hosts, backends, TLS entries and classes, as Ingresses written for other controllers use them.</summary>
public sealed class RuleTests
{
    const string Regex = " ImplementationSpecific";

    [Fact]
    public async Task A_rewrite_can_not_lead_out_of_its_target_and_no_path_makes_a_match_slow()
    {
        await using var site = await StartAsync(
            IngressOf("files", ["/static(.*)" + Regex], ["rewrite-target=/files/$1"]),
            IngressOf("slow", ["/(a+)+$" + Regex, "/(?!b)c" + Regex], ["use-regex=true"])
        );

        await site.ExpectAsync(
            ("/static../secret", "400"),
            ("/aaa", "slow /aaa"),
            ($"/{new string('a', 4000)}!", "404"),
            ("/c", "404")
        );
        Assert.Contains("linear time", site.StatusOf("slow"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_long_expression_takes_no_path_of_an_older_namespace()
    {
        await using var site = await StartAsync(
            IngressOf("owner", ["/", "/login"], []),
            IngressOf(
                "guest",
                ["/lo(g|ng|anything)in" + Regex, "/api(/|$)(.*)" + Regex],
                ["use-regex=true"],
                home: "guest"
            )
        );

        await site.ExpectAsync(("/login", "owner /login"), ("/api/a", "guest /api/a"), ("/longin", "guest /longin"));
    }

    [Fact]
    public async Task Each_default_backend_has_its_own_hosts()
    {
        await using var site = await StartAsync(
            WithDefault("blog"),
            WithDefault("shop"),
            WithDefault("closed", "server-snippet=deny all;")
        );

        await site.ExpectAsync(
            ("http://shop.example/", "shop /"),
            ("http://SHOP.example.:80/", "shop /"),
            ("http://blog.example/", "blog /"),
            ("http://other.example/", "blog /"),
            ("http://closed.example/", "503")
        );

        static string WithDefault(string name, params string[] annotations) =>
            IngressOf(
                name,
                ["/a Exact"],
                annotations,
                $"{name}.example",
                $$""" "defaultBackend": {"service": {"name": "{{name}}", "port": {"number": 80} } }, """
            );
    }

    [Theory]
    [InlineData("office", null, null, "404")]
    [InlineData("orch", null, null, "308 https://app.example/")]
    [InlineData("nginx", null, null, "308 https://app.example/")]
    [InlineData("nginx", null, "k8s.io/ingress-nginx", "404")]
    [InlineData("nginx", null, IngressClasses.Controller, "308 https://app.example/")]
    [InlineData(null, "nginx", null, "404")]
    [InlineData(null, "nginx", IngressClasses.Controller, "308 https://app.example/")]
    [InlineData("office", "orch", null, "308 https://app.example/")]
    public async Task A_class_is_served_if_it_is_ours(
        string? annotated,
        string? named,
        string? controllerOfNginx,
        string expected
    )
    {
        await using var site = await StartAsync([
            Pki.ServerSecret(Host),
            IngressOf(
                "web",
                ["/"],
                annotated is null ? [] : [$"kubernetes.io/ingress.class={annotated}"],
                spec: Pki.Tls() + (named is null ? "" : $"\"ingressClassName\": \"{named}\",")
            ),
            .. controllerOfNginx is null
                ? []
                : (string[])
                    [
                        $$"""{"apiVersion": "networking.k8s.io/v1", "kind": "IngressClass", "metadata": {"name": "nginx"}, "spec": {"controller": "{{controllerOfNginx}}"} }""",
                    ],
        ]);

        await site.ExpectAsync(("/", expected));
        Assert.Equal(
            expected == "404",
            site.Warnings.Any(each => each.Contains("does not serve class", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task A_host_gets_a_certificate_that_names_it_also_without_a_Secret_of_its_own()
    {
        await using var site = await StartAsync(
            Pki.ServerSecret("*.example", Host, "alias.test"),
            IngressOf(
                "web",
                ["/"],
                ["server-alias=alias.test,unnamed.test", "ssl-redirect=false"],
                spec: Pki.Tls("*.example")
            ),
            IngressOf(
                "shop",
                ["/"],
                ["ssl-redirect=true"],
                "shop.example",
                """ "tls": [{"hosts": ["shop.example"]}], """
            )
        );

        await site.ExpectAsync(
            ("https://shop.example/", "shop /"),
            ("http://shop.example/", "308 https://shop.example/"),
            ("https://alias.test/", "web /"),
            ("/", "web /")
        );
        foreach (var host in (string[])["shop.example", "alias.test"])
            Assert.NotEqual(Tls.DefaultCertificate.Subject, (await site.SendAsync($"https://{host}/")).Subject);
        Assert.Equal(Tls.DefaultCertificate.Subject, (await site.SendAsync("https://unnamed.test/")).Subject);
    }

    [Fact]
    public async Task A_backend_is_the_TCP_port_and_may_be_another_name_for_a_Service_of_its_namespace()
    {
        await using var site = await StartAsync(
            """
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
             "spec": {"ports": [{"name": "udp", "port": 80, "protocol": "UDP"}, {"name": "http", "port": 80}]} }
            """,
            """
            {"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "addressType": "IPv4",
             "metadata": {"name": "web-1", "labels": {"kubernetes.io/service-name": "web"} },
             "ports": [{"name": "udp", "port": 8001, "protocol": "UDP"}, {"name": "http", "port": 8000}],
             "endpoints": [{"addresses": ["192.0.2.1"]}]}
            """,
            """{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "db", "namespace": "other"}, "spec": {"ports": [{"port": 80}]} }""",
            Alias("alias", "web.default.svc.cluster.local"),
            Alias("foreign", "db.other.svc.cluster.local."),
            Alias("outside", "shop.example"),
            Web(),
            IngressOf("alias", ["/alias"], []),
            IngressOf("foreign", ["/foreign"], []),
            IngressOf("outside", ["/outside"], [])
        );

        Assert.Equal(
            [
                "default/alias:80 192.0.2.1:8000",
                "default/foreign:80 ",
                "default/outside:80 shop.example:80",
                "default/web:80 192.0.2.1:8000",
            ],
            RouteReconciler
                .Compute(site.State)
                .Backends.Select(each => $"{each.Id} {string.Join(',', each.Destinations.Select(pod => pod.Address))}")
        );
        Assert.Contains("another namespace", site.StatusOf("foreign"), StringComparison.Ordinal);

        static string Alias(string name, string target) =>
            ServiceOf(name, $""" "type": "ExternalName", "externalName": "{target}", """);
    }
}
