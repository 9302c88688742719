using System.Text.Json.Nodes;
using Orchestrator.Compose.Conversion;
using Orchestrator.Compose.Deploy;
using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.Workloads;

namespace Orchestrator.Compose.Tests;

/// <summary>The manifests of <c>orch deploy</c>.</summary>
public sealed class DeployTests
{
    const string Dockerfile = "\n-- Dockerfile --\nFROM base\nEXPOSE 22 3000\n";

    static readonly DeploySettings Site = new() { Hosts = ["shop.example"], Issuer = "acme" };

    [Theory]
    [InlineData("api: {build: .}", "api", 3000)]
    [InlineData(
        "db: {image: db, ports: ['5432:5432']}\n  site: {image: x, ports: ['80:8081', '8080:8080']}",
        "site",
        8081
    )]
    [InlineData("db: {image: db}\n  app: {image: x, expose: [9000, 53/udp]}", "app", 9000)]
    [InlineData("worker: {build: .}\n  api: {build: ., ports: ['1:4000']}", "api", 4000)]
    [InlineData("db: {image: db, ports: ['5432:5432']}\n  api: {build: ., ports: ['1:4000']}", "api", 4000)]
    [InlineData("login: {image: proxy, ports: ['4180:4180'], depends_on: [app]}\n  app: {build: .}", "login", 4180)]
    public void The_host_leads_to_the_likely_service_and_port(string services, string service, int port)
    {
        var result = Convert($"services:\n  {services}{Dockerfile}");

        Assert.Equal(service, ProjectChanges.ServiceOf(Assert.Single(All<Ingress>(result))));
        var container = Deployed.Spec(result, service).Containers[0];
        Assert.Equal(
            (port, null),
            container.Ports.Where(each => each.Name == "http").Select(each => (each.Port, each.HostPort)).Single()
        );
        Assert.Equal(port, container.StartupProbe?.HttpGet?.Port.Number);
        Assert.Empty(result.Warnings);
    }

    [Theory]
    [InlineData("a: {image: x}\n  b: {image: x}", "choose one of a, b with --service")]
    [InlineData("app: {build: ., ports: ['1:1']}\n  login: {image: proxy, ports: ['2:2']}", "with --service")]
    [InlineData("app: {build: .}\n  login: {image: proxy, depends_on: [app]}", "with --service")]
    [InlineData("app: {build: ., networks: [back]}\nnetworks: {back: {internal: true}}", "with --service")]
    [InlineData("web: {build: .}\n  mail: {image: mailhog, ports: ['8025:8025']}", "with --service")]
    [InlineData("web: {image: x}", "name the port with --port")]
    [InlineData("web: {build: ., volumes: ['.:/app']}", "mounts the source over the image")]
    [InlineData("web: {build: ., labels: ['traefik.http.routers.a.middlewares=login']}", "has Traefik's labels")]
    public void What_it_can_only_guess_or_would_expose_is_an_error(string services, string error) =>
        Assert.Contains(Convert($"services:\n  {services}{Dockerfile}").Errors, each => each.Contains(error));

    [Theory]
    [InlineData("", true)]
    [InlineData("volumes: ['data:/data:ro']", true)]
    [InlineData("volumes: ['data:/data']", false)]
    [InlineData("volumes: ['data:/data'], scale: 2", true)]
    [InlineData("volumes: ['data:/data'], deploy: {update_config: {order: start-first}}", true)]
    [InlineData("deploy: {update_config: {order: stop-first}}", false)]
    [InlineData("ports: ['0.0.0.0:2222:22', '3000:3000']", false)]
    public void A_service_runs_twice_or_its_requests_wait(string settings, bool runsTwice)
    {
        var result = Convert($"services:\n  web: {{build: ., {settings}}}\nvolumes: {{data: }}{Dockerfile}");

        var (web, route) = (Assert.Single(All<Deployment>(result)), Assert.Single(All<Ingress>(result)));
        Assert.Equal(
            runsTwice,
            web.Spec.Strategy is { Type: DeploymentStrategyType.RollingUpdate, RollingUpdate.MaxUnavailable.Number: 0 }
        );
        Assert.Equal(runsTwice, Canary.StepsOf(web) is [{ Percent: 100 }]);
        Assert.NotEqual(runsTwice, route.Metadata.Annotations.ContainsKey(IngressSettings.WaitForPodsKey));
        Assert.Equal(route.Name, web.Metadata.Annotations[RolloutAnnotations.MonitorRoutes]);
        Assert.True(RolloutAnnotations.RollsBack(web));
    }

    [Fact]
    public void Images_belong_to_the_namespace_and_those_who_named_them_follow()
    {
        var result = Convert(
            """
            services:
              web: {build: {context: ., tags: [other:1]}, image: "ghcr.io/acme/shop"}
              worker: {image: "ghcr.io/acme/shop:latest", restart: always}
              cron: {build: {dockerfile_inline: "FROM other:1"}}
            """ + Dockerfile
        );

        Assert.Equal("orch.internal/shop/web", Deployed.Spec(result, "worker").Containers[0].Image);
        var builds = result.Converted.Services.Select(each => each.Build).OfType<ImageBuild>().ToList();
        Assert.Equal(["orch.internal/shop/web", "orch.internal/shop/cron"], builds.SelectMany(each => each.Tags));
        Assert.Equal("docker-image://orch.internal/shop/web", builds[1].Contexts["other:1"]);
    }

    [Fact]
    public void Migrations_and_their_database_come_before_the_services()
    {
        var result = Convert(
            """
            services:
              web: {build: ., depends_on: {migrate: {condition: service_completed_successfully}}}
              worker: {image: x, restart: always}
              migrate: {image: x, depends_on: [db]}
              db: {image: db, restart: always}
            """ + Dockerfile
        );

        Assert.Equal(
            ["db migrate", "web worker"],
            Release
                .Stages(result.Project, result.Converted)
                .Select(stage =>
                    string.Join(
                        ' ',
                        stage
                            .Select(each => ProjectChanges.ServiceOf(each.Resource))
                            .OfType<string>()
                            .Distinct()
                            .Order()
                    )
                )
        );
    }

    /// <summary>Whatever is deployed, fails or returns: no pod that exists reads other content than it started with.</summary>
    [Fact]
    public void A_name_of_a_Secret_never_gets_other_content()
    {
        var (random, contents) = (new Random(Testing.Cases.Seed), new Dictionary<string, string>());
        Dictionary<ResourceKey, Resource> live = [];
        for (var step = 0; step < 40; step++)
        {
            var value = $"{random.Next(5)}";
            var result = Convert(
                $"services:\n  web: {{build: ., env_file: web.env}}\n-- web.env --\nA={value}{Dockerfile}",
                Deployed.Remote with
                {
                    Live = [.. live.Values],
                }
            );

            var secret = Assert.Single(All<Secret>(result));
            Assert.Equal(secret.Key, Assert.Single(Release.Needs(result.Converted.Objects)));
            Assert.True(contents.TryAdd(secret.Name, value) || contents[secret.Name] == value);
            Assert.Single(contents, each => each.Value == value);
            live[secret.Key] = secret;
            if (
                random.GetItems<Resource>([.. live.Values], 1)[0] is var unused
                && unused != secret
                && live.Remove(unused.Key)
            )
                contents.Remove(unused.Name);
        }
    }

    [Theory]
    [InlineData("http", "http", "3000,8000")]
    [InlineData(null, "3000", "3000")]
    public void The_pods_that_serve_keep_their_port(string? oldName, string targetPort, string routed)
    {
        var cluster = Deployed.Remote.WithPod("web", "old");
        var container = new Container
        {
            Name = "web",
            Image = "web",
            Ports = [new() { Name = oldName, Port = 8000 }],
        };
        cluster = cluster with { Live = [(Pod)cluster.Live[0] with { Spec = new() { Containers = [container] } }] };

        var result = Convert($"services:\n  web: {{build: .}}{Dockerfile}", cluster);

        Assert.Equal(targetPort, $"{result.Manifest("Service", "web-routed")["spec"]?["ports"]?[0]?["targetPort"]}");
        Assert.Equal(
            routed,
            (string?)result.Manifest("NetworkPolicy", "web")["metadata"]?["annotations"]?["orchestrator/routed-ports"]
        );
    }

    [Fact]
    public void A_preview_shares_no_host_port_or_network_and_keeps_access_rules()
    {
        var result = Convert(
            """
            services:
              web:
                build: .
                networks: [edge]
                ports: ["2222:22"]
                labels:
                  traefik.http.services.a.loadbalancer.server.port: 3000
                  traefik.http.routers.a.rule: Host(`shop.example`)
                  traefik.http.routers.a.middlewares: office
                  traefik.http.middlewares.office.ipallowlist.sourcerange: 192.0.2.0/24
            networks: {edge: {external: true}}
            """ + Dockerfile,
            deploy: new(new(), "shop", "pr-1")
        );

        var route = Assert.Single(All<Ingress>(result));
        Assert.Equal(["pr-1.shop.example"], route.Hosts());
        Assert.Contains("192.0.2.0/24", route.Metadata.Annotations.Values);
        var text = new JsonArray([.. result.Converted.Objects.Select(each => each.Written.DeepClone())]).ToJsonString();
        Assert.DoesNotContain("2222", text);
        Assert.DoesNotContain("/edge", text);
        Assert.Equal("orch.internal/shop/preview_builds/web:preview", Deployed.Spec(result, "web").Containers[0].Image);
    }

    [Theory]
    [InlineData("volumes: ['/srv/uploads:/uploads']}")]
    [InlineData("network_mode: host}")]
    [InlineData(
        "volumes: ['share:/s']}\nvolumes: {share: {driver_opts: {type: nfs, o: addr=files.example, device: ':/shop'}}}"
    )]
    public void A_preview_gets_nothing_that_nodes_would_share_with_production(string settings) =>
        Assert.Contains(
            Convert($"services:\n  web: {{build: ., {settings}{Dockerfile}", deploy: new(Site, "shop", "pr-1")).Errors,
            each => each.Contains("a preview can't use")
        );

    [Fact]
    public void Each_host_gets_a_certificate_and_a_wildcard_too() =>
        Assert.Equal(
            [("shop.example", "tls.shop.example"), ("*.shop.example", "tls.x--wildcard.shop.example")],
            All<Ingress>(
                    Convert(
                        $"services:\n  web: {{build: .}}{Dockerfile}",
                        deploy: new(Site with { Hosts = ["shop.example", "*.shop.example"] }, "shop")
                    )
                )
                .Select(each =>
                    (
                        each.Hosts().Single(),
                        each.Spec.Tls.Single(tls => tls.Hosts.SequenceEqual(each.Hosts())).SecretName
                    )
                )
        );

    [Theory]
    [InlineData("""{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"shop"}}""")]
    [InlineData(
        """{"apiVersion":"v1","kind":"Service","metadata":{"name":"a","namespace":"bank"},"spec":{"ports":[{"port":1}]}}"""
    )]
    [InlineData(
        """{"apiVersion":"v1","kind":"Service","metadata":{"name":"a"},"spec":{"ports":[{"port":1}],"externalIPs":["192.0.2.1"]}}"""
    )]
    public void A_stored_release_borrows_no_right_of_the_user_who_goes_back(string planted)
    {
        var live = Deployed.After(Convert($"services:\n  web: {{build: .}}{Dockerfile}")).Live;
        var (release, problems) = (Release.Of(Site, live), new Syntax.Diagnostics());
        Assert.NotEmpty(ReleaseConverter.Again(release, "shop", live, problems));
        Assert.Empty(problems.Errors);

        ReleaseConverter.Again(
            release with
            {
                Manifests = [.. release.Manifests, JsonNode.Parse(planted)!.AsObject()],
            },
            "shop",
            live,
            problems
        );

        Assert.Single(problems.Errors);
    }

    static List<T> All<T>(TestProject.Result result)
    {
        Assert.Empty(result.Errors);
        return [.. result.Converted.Objects.Select(each => each.Resource).OfType<T>()];
    }

    static TestProject.Result Convert(string archive, ClusterFacts? cluster = null, DeployTarget? deploy = null)
    {
        using TestProject files = new(archive);
        var project = files.Load();
        ConversionTarget target = new("shop")
        {
            Cluster = cluster ?? Deployed.Remote,
            ImageSettings = new Dictionary<string, ImageSettings>(),
        };
        return new(project, ReleaseConverter.Convert(project, target, deploy ?? new(Site, "shop")));
    }
}
