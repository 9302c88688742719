using Orchestrator.Model.Services;

namespace Orchestrator.Compose.Tests;

public sealed class TraefikTests
{
    const string Rule = "routers.a.rule=Host(`a.test`)";
    const string Auth = "middlewares.m.basicauth.users=u:p";

    [Theory]
    [InlineData("a.test/", Rule)]
    [InlineData(
        "a.test/x a.test/y b.test/x b.test/y",
        "routers.a.rule=Host(`A.test`, `b.test`) && (Path(`/x`) || PathPrefix(`/y`))"
    )]
    [InlineData("a.test/x b.test/", "routers.a.rule=Host(`a.test`) && Path(`/x`) || Host(`b.test`)")]
    [InlineData("a.test/,tls,redirect", Rule, "routers.a.tls.certResolver=le")]
    [InlineData("a.test/,auth", Rule, "routers.a.middlewares=m@docker", Auth)]
    [InlineData(
        "a.test/,tls,auth",
        Rule,
        "routers.b.rule=Host(`a.test`)",
        "routers.b.tls=true",
        "routers.b.middlewares=m",
        Auth
    )]
    [InlineData(
        "a.test/x,tls,redirect",
        Rule,
        "routers.a.entrypoints=web",
        "routers.a.middlewares=r",
        "middlewares.r.redirectscheme.scheme=https",
        "routers.b.rule=Host(`a.test`) && Path(`/x`)",
        "routers.b.tls=true"
    )]
    [InlineData("a.test/,blocked", Rule, "routers.a.middlewares=m@file", Auth)]
    [InlineData("a.test/,blocked", Rule, "routers.a.middlewares=m", "middlewares.m.forwardauth.address=http://sso")]
    [InlineData("a.test/,blocked", Rule, "routers.a.middlewares=m", "middlewares.m.basicauth.realm=a")]
    [InlineData(
        "a.test/,blocked",
        Rule,
        "routers.a.middlewares=m,n",
        "middlewares.m.ipallowlist.sourcerange=10.0.0.0/8",
        "middlewares.n.ipallowlist.sourcerange=10.1.0.0/16"
    )]
    [InlineData("a.test/,blocked", Rule, "routers.a.entrypoints=intranet")]
    [InlineData("a.test/,blocked", Rule, "routers.a.service=api@internal")]
    [InlineData("a.test/,tls,redirect,blocked", Rule, "routers.a.tls.options=mtls@file")]
    [InlineData("a.test/,blocked", "routers.a.rule=Host(`a.test`) && ClientIP(`10.0.0.1`)")]
    [InlineData("a.test/,blocked", "routers.a.rule=Host(`a.test`) && !Path(`/admin`)")]
    [InlineData(
        "a.test/,blocked",
        Rule,
        "routers.b.rule=HostRegexp(`.+`) && Path(`/admin`)",
        "routers.b.middlewares=m",
        Auth
    )]
    [InlineData("", "routers.a.rule=Host(`a.test`")]
    [InlineData("", "routers.a.rule=Host(``)")]
    public void Labels_become_routes_and_what_is_not_enforced_blocks_them(string routes, params string[] labels) =>
        AssertRoutes(routes, labels, "");

    [Theory]
    [InlineData("a.test/,tls", "81", "http")]
    [InlineData("a.test/,tls,blocked", "443", "https")]
    [InlineData("a.test/,tls,blocked", "443", "http")]
    [InlineData("a.test/,tls,blocked", "81", "https")]
    public void Routers_of_one_host_and_path_need_the_same_backend(string routes, string port, string scheme) =>
        AssertRoutes(
            routes,
            [
                Rule,
                "routers.a.service=plain",
                "services.plain.loadbalancer.server.port=81",
                "routers.b.rule=Host(`a.test`)",
                "routers.b.tls=true",
                "routers.b.service=secure",
                $"services.secure.loadbalancer.server.port={port}",
                $"services.secure.loadbalancer.server.scheme={scheme}",
            ],
            ""
        );

    [Theory]
    [InlineData("a.test/,blocked a.test/,auth", "")]
    [InlineData("a.test/", "profiles: [other],")]
    public void A_route_does_not_bypass_the_middleware_of_another_service(string routes, string keys) =>
        AssertRoutes(
            routes,
            [Rule],
            $"other: {{image: b, {keys} labels: ['traefik.http.{Rule}', traefik.http.routers.a.middlewares=m, 'traefik.http.{Auth}']}}"
        );

    [Fact]
    public void Two_services_with_one_route_are_told_that_only_one_is_served()
    {
        var service = $"{{image: a, expose: [81], labels: ['traefik.http.{Rule}']}}";
        using TestProject project = new($"services: {{blue: {service}, green: {service}}}");

        var result = project.Convert(project.Options with { Services = ["blue"] });

        Assert.Contains("the service green has this host and path too", Assert.Single(result.Warnings));
    }

    [Theory]
    [InlineData("a.test/", "--entrypoints.public.address=:80")]
    [InlineData("a.test/,blocked", "--entrypoints.public.address=127.0.0.1:80")]
    [InlineData("a.test/,blocked", "--entryPoints.public.address=:80 --entrypoints.public.http.middlewares sso@file")]
    [InlineData("", "--providers.docker.exposedByDefault=false")]
    public void The_flags_of_the_projects_Traefik_count(string routes, string flags) =>
        AssertRoutes(
            routes,
            [Rule, "routers.a.entrypoints=public"],
            $"proxy: {{image: 'traefik:3', command: '{flags}'}}"
        );

    [Theory]
    [InlineData("--providers.docker", false)]
    [InlineData("--providers.docker --providers.file.directory=/a", true)]
    public void A_Traefik_without_routes_leaves_port_80_to_the_ingress(string flags, bool isPublished)
    {
        using TestProject project = new(
            $"services: {{proxy: {{image: traefik, command: '{flags}', ports: ['80:80']}}}}"
        );

        Assert.Equal(
            isPublished,
            project.Convert().Converted.Objects.SelectMany(each => PortClaim.Of(each.Resource)).Any()
        );
    }

    [Theory]
    [InlineData(
        "",
        "./traefik.yml:/etc/traefik/traefik.yml",
        "traefik.yml",
        "providers: {docker: {exposedByDefault: false}}"
    )]
    [InlineData(
        "",
        "./conf:/etc/traefik",
        "conf/traefik.toml",
        "[providers.docker]\n  exposedByDefault = false # safe"
    )]
    [InlineData(
        "a.test/,auth",
        "./t.yml:/traefik.yml",
        "t.yml",
        "entryPoints: {web: {address: ':80', http: {middlewares: [m@docker]}}}"
    )]
    [InlineData(
        "a.test/,blocked",
        "./t.toml:/traefik.toml",
        "t.toml",
        "[entryPoints.web]\naddress = ':80'\nhttp.middlewares = [\n \"sso@file\", # all\n]"
    )]
    [InlineData("a.test/", "./t.toml:/traefik.toml", "t.toml", "[providers.docker]\n[log]\nfields = {a = 1}")]
    [InlineData(
        "a.test/,blocked",
        "./t.toml:/traefik.toml",
        "t.toml",
        "[providers]\ndocker = {exposedByDefault = false}"
    )]
    [InlineData("a.test/,blocked", "/srv/traefik.yml:/etc/traefik/traefik.yml", "unused", "")]
    public void Traefiks_configuration_file_counts_and_one_that_cannot_be_read_blocks_the_routes(
        string routes,
        string mount,
        string file,
        string text
    ) => AssertRoutes(routes, [Rule, Auth], $"proxy: {{image: traefik, volumes: ['{mount}']}}\n-- {file} --\n{text}\n");

    static void AssertRoutes(string routes, string[] labels, string other)
    {
        var list = string.Join(", ", labels.Select(label => $"'traefik.http.{label}'"));
        using TestProject project = new($"services:\n  app: {{image: a, expose: [81], labels: [{list}]}}\n  {other}");

        var result = project.Convert();

        Assert.Empty(result.Errors);
        Assert.Equal(
            routes,
            string.Join(' ', result.Converted.Objects.Select(each => each.Resource).OfType<Ingress>().Select(Describe))
        );
        Assert.Equal(
            routes.Contains("blocked", StringComparison.Ordinal),
            result.Warnings.Any(each => each.Contains("503", StringComparison.Ordinal))
        );
    }

    static string Describe(Ingress ingress)
    {
        var rule = ingress.Spec.Rules[0];
        return $"{rule.Host}{rule.Http?.Paths[0].Path}{(ingress.Spec.Tls.Count > 0 ? ",tls" : "")}"
            + With("force-ssl-redirect", ",redirect")
            + With("auth-secret", ",auth")
            + With("router.middlewares", ",blocked");

        string With(string annotation, string word) =>
            ingress.Metadata.Annotations.Keys.Any(key => key.EndsWith(annotation, StringComparison.Ordinal))
                ? word
                : "";
    }
}
