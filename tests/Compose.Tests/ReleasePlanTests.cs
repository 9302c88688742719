using Orchestrator.Compose.Deploy;

namespace Orchestrator.Compose.Tests;

/// <summary>What stops a deploy before it changes anything.</summary>
public sealed class ReleasePlanTests
{
    const string Shop = """
        services:
          web:
            image: web
            expose: [80]
            networks: [default, back]
            volumes: ["uploads:/uploads", "./key.pem:/key.pem:ro"]
            environment: ["KEY=${KEY:-dev}", MODE=plain]
          worker: {image: web, restart: always, volumes: ["uploads:/work"]}
          db: {image: db, restart: always, env_file: db.env, networks: [back], volumes: ["data:/data"]}
        volumes: {data: , uploads: , other: }
        networks: {back: {internal: true}}
        -- key.pem --
        key
        -- .env --
        KEY=production
        -- db.env --
        PASSWORD=production
        -- new.env --
        PASSWORD=stale
        """;

    const string Labelled = """
        services:
          web:
            image: web
            expose: [80]
            labels:
              - traefik.http.routers.site.rule=Host(`shop.example`)
              - traefik.http.routers.site.tls.certresolver=acme
              - traefik.http.routers.admin.rule=Host(`shop.example`) && PathPrefix(`/admin`)
              - traefik.http.routers.admin.tls=true
              - traefik.http.routers.admin.middlewares=login,office
              - traefik.http.middlewares.login.basicauth.users=ann:x
              - traefik.http.middlewares.office.ipallowlist.sourcerange=192.0.2.0/24,198.51.100.0/24
        """;

    [Theory]
    [InlineData("MODE=plain", "OTHER=1", "")]
    [InlineData("  db:", "  store:", "")]
    [InlineData("  worker:", "  #", "")]
    [InlineData("  worker: {", "  worker: {ports: ['5432:5432'], ", "")]
    [InlineData("  worker: {", "  worker: {ports: ['127.0.0.1:5432:5432'], ", "")]
    [InlineData("  worker: {", "  worker: {ports: ['0.0.0.0:5432:5432'], ", "port:5432")]
    [InlineData("  worker: {", "  worker: {network_mode: host, ", "port:worker")]
    [InlineData("  worker: {", "  worker: {ports: ['80:8080'], ", "route:shop.example")]
    [InlineData("data:/data", "other:/data", "data:data")]
    [InlineData("data:/data", "data:/var/data", "data:data")]
    [InlineData("  db:", "  #", "data:data")]
    [InlineData("\"uploads:/uploads\", ", "", "data:uploads")]
    [InlineData("-- key.pem --", "-- gone --", "file:/key.pem")]
    [InlineData("\nkey\n", "\nanother\n", "file:/key.pem")]
    [InlineData("${KEY:-dev}", "${NEW_KEY:-dev}", "variable:KEY")]
    [InlineData("\"KEY=${KEY:-dev}\", ", "", "variable:KEY")]
    [InlineData("env_file: db.env, ", "", "variable:PASSWORD")]
    [InlineData("env_file: db.env", "env_file: new.env", "variable:PASSWORD")]
    [InlineData("{internal: true}", "{}", "guard:db")]
    public void An_edit_needs_consent_if_it_loses_or_exposes_something(string old, string edited, string consent) =>
        Assert.Equal(consent, RisksOf(Shop, old, edited, TestApplication.Site));

    [Theory]
    [InlineData("192.0.2.0/24,", "", "")]
    [InlineData("192.0.2.0/24,", "0.0.0.0/0,", "guard:shop.example/admin")]
    [InlineData("=login,office", "=office", "guard:shop.example/admin")]
    [InlineData("=login,office", "=login", "guard:shop.example/admin")]
    [InlineData("`/admin`", "`/staff`", "guard:shop.example/admin")]
    [InlineData("- traefik.http.routers.site.tls", "# ", "guard:shop.example")]
    [InlineData(
        "site.rule=Host(`shop.example`)",
        "site.rule=Host(`shop.example`) || Host(`b.example`)",
        "route:b.example"
    )]
    public void A_route_keeps_its_guards(string old, string edited, string consent) =>
        Assert.Equal(consent, RisksOf(Labelled, old, edited, new()));

    [Fact]
    public void A_rollback_may_remove_what_was_added_but_opens_nothing()
    {
        var open = TestApplication.Of(
            "services: {web: {image: web, expose: [80], ports: ['0.0.0.0:2222:22']}}",
            settings: TestApplication.Site with
            {
                Port = 80,
            }
        );
        var later = TestApplication.Of(Shop);

        Assert.Equal("", open.RisksAfter(null));
        Assert.Equal("port:2222", open.RisksAfter(later, isRollback: true));
    }

    [Theory]
    [InlineData("  db:", "  store:", "db")]
    [InlineData("  worker:", "  #", "")]
    public void A_renamed_service_stops_before_its_successor_gets_the_volume(string old, string edited, string stopped)
    {
        var last = TestApplication.Of(Shop);
        var next = TestApplication
            .Of(Shop.Replace(old, edited, StringComparison.Ordinal), last)
            .Result.Converted.Objects;

        var leaving = Release.Predecessors(next, next, Deployed.After(last.Result).Live);

        Assert.Equal(stopped, string.Join(' ', leaving.Select(each => each.Name)));
    }

    [Fact]
    public void A_port_without_an_address_is_closed_unless_it_is_open_already()
    {
        const string Database =
            "services: {web: {image: web, expose: [80]}, db: {image: db, ports: ['ADDRESS5432:5432']}}";
        var (plain, everywhere, inside) = (Of("", null), Of("0.0.0.0:", null), Of("192.0.2.1:", null));

        Assert.Equal(
            ["", "5432/tcp", "192.0.2.1:5432/tcp"],
            ((TestApplication[])[plain, everywhere, inside]).Select(PortsOf)
        );
        Assert.Equal(("5432/tcp", ""), (PortsOf(Of("", everywhere)), PortsOf(Of("", inside))));
        Assert.Contains("is still open to everyone", Assert.Single(Of("", everywhere).Result.Warnings));
        Assert.Equal(("port:5432", ""), (everywhere.RisksAfter(inside), inside.RisksAfter(everywhere)));

        static TestApplication Of(string address, TestApplication? last) =>
            TestApplication.Of(Database.Replace("ADDRESS", address, StringComparison.Ordinal), last);

        static string PortsOf(TestApplication application) =>
            string.Join(' ', application.Release.Manifests.SelectMany(Exposure.PortsOf).Distinct());
    }

    [Theory]
    [InlineData("shop.example", "r1", "backend", null)]
    [InlineData("shop.example", null, "backend", null)]
    [InlineData("blog.example", "r1", "backend", "serves shop.example")]
    [InlineData("shop.example", "r2", "backend", "another Git repository")]
    [InlineData("shop.example", "r1", "blog/backend", "the folder backend")]
    public void A_folder_of_the_same_name_may_be_another_application(
        string host,
        string? repository,
        string folder,
        string? reason
    )
    {
        ReleaseSummary last = new(1, default, "", "")
        {
            Hosts = ["shop.example"],
            Commit = "c",
            Repository = "r1",
            Folder = "backend",
        };

        var found = ReleasePlan.OtherApplication(
            last,
            last with
            {
                Hosts = [host],
                Repository = repository,
                Folder = folder,
            }
        );

        Assert.Equal(reason is null, found is null);
        Assert.Contains(reason ?? "", found ?? "");
    }

    static string RisksOf(string archive, string old, string edited, DeploySettings settings)
    {
        Assert.Contains(old, archive);
        var last = TestApplication.Of(archive, settings: settings);
        Assert.Empty(last.Result.Errors);
        return TestApplication
            .Of(archive.Replace(old, edited, StringComparison.Ordinal), last, settings)
            .RisksAfter(last);
    }
}
