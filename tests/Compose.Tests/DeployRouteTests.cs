using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Deploy;
using Orchestrator.Manifests.Merging;
using Orchestrator.Model.Certificates;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.Services.Nginx;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Compose.Tests;

/// <summary>The logins, redirects and maintenance mode of a release's routes.</summary>
public sealed class DeployRouteTests
{
    const string Web = "services:\n  web: {image: web, expose: [80]}";

    const string Guarded = """
        services:
          web:
            image: web
            expose: [80]
            labels:
              traefik.http.routers.site.rule: Host(`shop.example`)
              traefik.http.routers.site.tls.certresolver: acme
              traefik.http.routers.site.middlewares: office
              traefik.http.routers.admin.rule: Host(`shop.example`) && PathPrefix(`/admin`)
              traefik.http.routers.admin.tls.certresolver: acme
              traefik.http.routers.admin.middlewares: staff
              traefik.http.middlewares.office.ipallowlist.sourcerange: 192.0.2.0/24
              traefik.http.middlewares.staff.basicauth.users: "ann:{PLAIN}secret"
        """;

    static readonly DeploySettings Site = new() { Hosts = ["shop.example"], Issuer = "acme" };

    [Theory]
    [InlineData(null, false, false)]
    [InlineData("pr-1", false, true)]
    [InlineData("pr-1", true, false)]
    public void Only_a_preview_that_is_not_public_has_a_login(string? preview, bool isPublic, bool hasLogin)
    {
        var result = Convert(Site with { IsPublic = isPublic }, preview);

        var route = Assert.Single(Routes(result));
        Assert.Equal((hasLogin, hasLogin), (PreviewLogin.Guards(route), route.Nginx().ForceSslRedirect));
        Assert.DoesNotContain(result.Converted.Objects, each => each.Resource.Name == PreviewLogin.SecretName);
    }

    [Fact]
    public void A_preview_of_a_plain_HTTP_site_has_a_login_too() =>
        Assert.All(Routes(Convert(Site with { Issuer = DeploySettings.NoIssuer }, "pr-1")), route =>
            Assert.True(PreviewLogin.Guards(route) && route.Spec.Tls.Count == 0)
        );

    [Fact]
    public void The_login_adds_to_a_source_range_and_leaves_another_login_alone()
    {
        var routes = Routes(Convert(new(), "pr-1", Guarded));

        var site = Assert.Single(routes, PreviewLogin.Guards).Nginx().Access;
        Assert.Equal(("192.0.2.0/24", false), (Assert.Single(site.Allow), site.SatisfyAny));
        var admin = Assert.Single(routes, route => !PreviewLogin.Guards(route));
        Assert.Equal(admin.Name, admin.Nginx().Access.Basic?.Secret);
    }

    [Fact]
    public void A_redirect_has_its_own_certificate_and_is_neither_probed_nor_monitored()
    {
        var result = Convert(
            Site with
            {
                Hosts = ["shop.example", "b.example"],
                Redirects = ["www.shop.example"],
                PublicPort = 8443,
            }
        );

        var redirect = Assert.Single(Routes(result), ReleaseRoutes.IsRedirect);
        Assert.Equal(["www.shop.example"], redirect.Hosts());
        Assert.Equal(("https://shop.example:8443$request_uri", 308), redirect.Nginx().Redirect);
        Assert.Equal(
            ("tls.www.shop.example", "acme"),
            (Assert.Single(redirect.Spec.Tls).SecretName, redirect.Metadata.Annotations[ClusterIssuer.Annotation])
        );
        var web = result.Converted.Objects.Select(each => each.Resource).OfType<Deployment>().Single();
        Assert.DoesNotContain(redirect.Name, web.Metadata.Annotations[RolloutAnnotations.MonitorRoutes]);
    }

    [Fact]
    public void A_preview_has_no_redirect() =>
        Assert.Equal(
            ["pr-1.shop.example"],
            Routes(Convert(Site with { Redirects = ["www.shop.example"] }, "pr-1")).SelectMany(route => route.Hosts())
        );

    [Fact]
    public void A_served_host_cannot_redirect() =>
        Assert.Contains(
            "is a host of the site",
            Assert.Single(Convert(Site with { Redirects = ["shop.example"] }).Errors)
        );

    [Fact]
    public void Hosts_that_swap_keep_their_Ingresses()
    {
        Assert.Equal(Names("shop.example", "www.shop.example"), Names("www.shop.example", "shop.example"));

        static List<string> Names(string host, string redirect) =>
            [
                .. Routes(Convert(Site with { Hosts = [host], Redirects = [redirect] }))
                    .Select(route => $"{route.Name} {route.Hosts().Single()}")
                    .Order(),
            ];
    }

    [Fact]
    public void Maintenance_covers_added_routes_and_no_rollback_starts_or_ends_it()
    {
        var both = Site with { Hosts = ["shop.example", "b.example"] };
        var live = Switched(Deployed.After(Convert(Site)).Live, "back soon");

        for (var deploys = 0; deploys < 2; deploys++)
            live = Applied(live, Convert(both, live: live).Converted.Objects);
        Assert.Equal(["back soon", "back soon"], live.OfType<Ingress>().Select(ReleaseRoutes.MaintenanceOf));

        var release = Release.Of(both, live);
        Assert.Equal(["later", "later"], AfterRollback(Switched(live, "later")));
        Assert.Equal([null, null], AfterRollback(Switched(live, null)));

        IEnumerable<string?> AfterRollback(List<Resource> before) =>
            Applied(before, ReleaseConverter.Again(release, "shop", before, new()))
                .OfType<Ingress>()
                .Select(ReleaseRoutes.MaintenanceOf);
    }

    [Theory]
    [InlineData(null, "back soon")]
    [InlineData("back soon", null)]
    public void A_switch_during_the_build_stands(string? before, string? during)
    {
        var live = Switched(Deployed.After(Convert(Site)).Live, before);
        var converted = Convert(Site, live: live).Converted;

        var after = Applied(Switched(live, during), converted.Objects);

        Assert.Equal(during, ReleaseRoutes.MaintenanceOf(after.OfType<Ingress>().Single()));
    }

    static List<Resource> Switched(IEnumerable<Resource> live, string? message) =>
        [
            .. live.OfType<Ingress>()
                .Select(route =>
                {
                    var annotations = route.Metadata.Annotations.ToDictionary();
                    annotations.Remove(IngressSettings.MaintenanceKey);
                    if (message is not null)
                        annotations[IngressSettings.MaintenanceKey] = message;
                    return route with { Metadata = route.Metadata with { Annotations = annotations } };
                }),
        ];

    static List<Resource> Applied(List<Resource> live, IEnumerable<Manifests.ManifestObject> wanted) =>
        [
            .. wanted
                .Where(each => each.Resource is Ingress)
                .Select(each =>
                    Apply.Decide(each, live.Find(other => other.Key == each.Resource.Key)) switch
                    {
                        ToCreate created => created.Resource,
                        ToUpdate updated => updated.Resource,
                        var same => ((Unchanged)same).Resource,
                    }
                ),
        ];

    static List<Ingress> Routes(TestProject.Result result)
    {
        Assert.Empty(result.Errors);
        return [.. result.Converted.Objects.Select(each => each.Resource).OfType<Ingress>()];
    }

    static TestProject.Result Convert(
        DeploySettings settings,
        string? preview = null,
        string file = Web,
        List<Resource>? live = null
    )
    {
        using TestProject files = new(file);
        var project = files.Load();
        ConversionTarget target = new("shop")
        {
            Cluster = Deployed.Remote with { Live = live ?? [] },
            ImageSettings = new Dictionary<string, ImageSettings>(),
        };
        return new(project, ReleaseConverter.Convert(project, target, new(settings, "shop", preview)));
    }
}
