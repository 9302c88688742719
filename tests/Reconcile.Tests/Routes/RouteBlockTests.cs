using Orchestrator.Model.Gateways;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Routes;

namespace Orchestrator.Reconcile.Tests.Routes;

/// <summary>Which routes a restriction that is not enforced blocks, and what their objects are told.</summary>
public sealed class RouteBlockTests
{
    const string Auth = "nginx.ingress.kubernetes.io/auth-type=basic";
    const string Snippet = "nginx.ingress.kubernetes.io/server-snippet=deny all;";
    const string Host = "a.example";

    static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddDays(1);

    static readonly Gateway Door = new()
    {
        Metadata = Meta("shop/door", age: 9),
        Spec = new()
        {
            GatewayClassName = Gateway.OwnClass,
            Listeners =
            [
                new()
                {
                    Name = "http",
                    Port = 80,
                    Protocol = GatewayProtocol.HTTP,
                },
            ],
        },
    };

    [Fact]
    public void A_restricted_Ingress_leads_to_no_pod_and_its_status_says_why()
    {
        var state = State(Service(), Ingress("shop/app", 1, "/", Auth));

        var table = RouteReconciler.Compute(state);
        var backend = Assert.Single(table.Backends);
        Assert.Equal(
            (backend.Id, 0, false),
            (Assert.Single(table.Routes).Backend, backend.Destinations.Count, backend.Wakes)
        );
        var served = Served(state, "app");
        Assert.Equal((ConditionStatus.False, "UnsupportedRestriction"), (served.Status, served.Reason));
        Assert.Equal(
            "requests for a.example/ are blocked with 503, because annotation nginx.ingress.kubernetes.io/auth-type "
                + "of Ingress shop/app needs auth-secret",
            served.Message
        );
    }

    [Fact]
    public void A_default_backend_is_blocked_and_named_hosts_of_others_are_not()
    {
        var restricted = Ingress("shop/app", 2, "/", Snippet);
        var backend = restricted.Spec.Rules[0].Http!.Paths[0].Backend; // it has one
        var state = State(
            restricted with
            {
                Spec = new() { DefaultBackend = backend },
            },
            Ingress("shop/open", 1, "/open")
        );
        Assert.Equal(["/open served", "/ blocked"], Routes(state));
    }

    [Theory]
    [InlineData("shop", 2, "blocked")]
    [InlineData("bank", 0, "blocked")]
    [InlineData("bank", 2, "served")]
    public void The_same_path_stays_served_only_for_an_older_Ingress_of_another_namespace(
        string home,
        int age,
        string outcome
    ) =>
        Assert.Equal(
            [$"/ {outcome}"],
            Routes(State(Ingress("shop/app", 1, "/", Auth), Ingress($"{home}/open", age, "/")))
        );

    [Fact]
    public void A_host_wide_restriction_spares_only_older_routes_of_other_namespaces()
    {
        var state = State(
            Ingress("shop/app", 2, "/a", Snippet),
            Ingress("shop/own", 3, "/own"),
            Ingress("bank/older", 3, "/older"),
            Ingress("bank/younger", 1, "/younger")
        );

        Assert.Equal(["/younger blocked", "/older served", "/own blocked", "/a blocked", "/ blocked"], Routes(state));
        Assert.Contains(
            "server-snippet of Ingress shop/app",
            Served(state, "younger").Message,
            StringComparison.Ordinal
        );
        Assert.NotEqual("UnsupportedRestriction", Served(state, "older").Reason);
    }

    [Theory]
    [InlineData("/other", Snippet)]
    [InlineData("/(.*)", Auth)]
    [InlineData("/s.*", Auth)]
    [InlineData("/SHOP", "nginx.org/basic-auth-secret=users")]
    public void A_younger_namespace_takes_no_request_from_the_owner_of_a_host(string path, string annotation)
    {
        var state = State(
            Ingress("bank/root", 2, "/"),
            Ingress("bank/shop", 2, "/shop"),
            Ingress("shop/app", 1, path, annotation)
        );

        var routes = RouteReconciler.Compute(state).Routes;
        Assert.False(routes.First(route => route.Path == "/").IsBlocked);
        Assert.False(routes.First(route => route.Path == "/shop").IsBlocked);
        Assert.DoesNotContain(routes, route => route.TextPrefix);
    }

    [Theory]
    [InlineData("/api(/|$)(.*)", "/api", "/api")]
    [InlineData("/api/(.*)", "/api", "/api")]
    [InlineData("/api/*", "/api", "/api")]
    [InlineData("/api/v[0-9]+/admin", "/api/v", "/api")]
    [InlineData("/a/admins?", "/a/admin", "/a")]
    [InlineData("/admin.*", "/admin", "/")]
    [InlineData("/(.*)", "/", "/")]
    [InlineData("/a/b|/c", "/", "/")]
    public void A_regular_expression_blocks_every_prefix_that_it_may_match(string path, string text, string segments)
    {
        var routes = RouteReconciler.Compute(State(Ingress("shop/app", 1, path, Auth))).Routes;
        Assert.All(routes, route => Assert.True(route.IsBlocked));
        Assert.Equal(new[] { path, text, segments }.Distinct(), routes.Select(route => route.Path).Distinct());
    }

    [Fact]
    public void A_regular_expression_blocks_shorter_paths_below_it_as_it_comes_before_them_upstream()
    {
        var state = State(
            Ingress("shop/app", 1, "/(.*)", Auth),
            Ingress("shop/api", 1, "/api"),
            Ingress("shop/login", 1, "/oauth2")
        );
        Assert.Equal(["/oauth2 served", "/(.*) blocked", "/api blocked", "/ blocked"], Routes(state));
    }

    [Fact]
    public void An_HTTPRoute_with_conditions_does_not_get_past_a_blocked_Ingress()
    {
        var state = State(Door, Service(), HttpRoute("/admin"), Ingress("shop/app", 1, "/admin", Auth));

        Assert.Equal(["/admin blocked", "/admin blocked"], Routes(state));
        Assert.Equal((ConditionStatus.False, "UnsupportedValue"), (Accepted(state).Status, Accepted(state).Reason));
    }

    [Fact]
    public void An_HTTPRoute_is_blocked_by_its_own_annotation()
    {
        var state = State(Door, Service(), HttpRoute("/admin", Auth));

        Assert.Equal(["/admin blocked"], Routes(state));
        Assert.Contains("auth-type of HTTPRoute shop/route", Accepted(state).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_restriction_on_a_Service_blocks_every_route_to_it()
    {
        var service = Service("haproxy-ingress.github.io/auth-secret=users");
        var state = State(
            Door,
            service,
            HttpRoute("/route"),
            Ingress("shop/app", 1, "/app"),
            Ingress("bank/app2", 1, "/b")
        );

        Assert.Equal(["/route blocked", "/app blocked", "/b served"], Routes(state));
        Assert.Contains("of Service shop/web", Served(state, "app").Message, StringComparison.Ordinal);
        Assert.Contains("of Service shop/web", Accepted(state).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("rate-limit=many", "blocked")]
    [InlineData("of-a-later-release=on", "blocked")]
    [InlineData("affinity=ip", "served")]
    [InlineData("rate-limit=5", "served")]
    public void A_stored_annotation_of_our_own_blocks_if_it_is_invalid_and_may_restrict(
        string annotation,
        string outcome
    ) =>
        Assert.Equal([$"/ {outcome}"], Routes(State(Ingress("shop/app", 1, "/", IngressSettings.Prefix + annotation))));

    [Fact]
    public void Apply_warns_of_a_block_that_comes_from_another_object()
    {
        var restricted = Ingress("shop/app", 1, "/a", Snippet);
        var added = Ingress("bank/new", 0, "/b") with
        {
            Metadata = new() { Namespace = "bank", Name = "new" },
        };

        var warnings = BlockWarnings.Of(State(restricted), [restricted, added]);

        Assert.StartsWith(
            "spec: requests for a.example/b are blocked",
            Assert.Single(warnings[added.Key]),
            StringComparison.Ordinal
        );
        Assert.Empty(warnings[restricted.Key]); // its manifest has the warning
    }

    static IEnumerable<string> Routes(ClusterState state) =>
        RouteReconciler
            .Compute(state)
            .Routes.Select(route => $"{route.Path} {(route.IsBlocked ? "blocked" : "served")}");

    static Condition Served(ClusterState state, string name) =>
        Updated<Ingress>(IngressReconciler.Reconcile(state, Now))
            .Single(each => each.Name == name)
            .Status.Conditions.Single();

    static Condition Accepted(ClusterState state) =>
        Updated<HttpRoute>(GatewayReconciler.Reconcile(state, Now))
            .Single()
            .Status.Parents.Single()
            .Conditions.Single(each => each.Type == RouteParentStatus.Accepted);

    static IEnumerable<T> Updated<T>(Plan plan) =>
        plan.Operations.OfType<UpdateStatus>().Select(each => each.Resource).OfType<T>();

    static ClusterState State(params Resource[] all) =>
        all.Aggregate(ClusterState.Empty, (state, each) => state.With(each));

    static ObjectMeta Meta(string name, int age, params string[] annotations) =>
        new()
        {
            Namespace = name.Split('/')[0],
            Name = name.Split('/')[1],
            CreationTimestamp = Now.AddHours(-age),
            Annotations = ForeignAnnotationTests.Parsed(annotations),
        };

    static Service Service(params string[] annotations) =>
        new()
        {
            Metadata = Meta("shop/web", 9, annotations),
            Spec = new() { Ports = [new() { Port = 80 }] },
        };

    static Ingress Ingress(string name, int age, string path, params string[] annotations)
    {
        IngressBackend backend = new()
        {
            Service = new()
            {
                Name = "web",
                Port = new() { Number = 80 },
            },
        };
        IngressPath rule = new()
        {
            Path = path,
            PathType = IngressPathType.Prefix,
            Backend = backend,
        };
        return new()
        {
            Metadata = Meta(name, age, annotations),
            Spec = new()
            {
                Rules =
                [
                    new()
                    {
                        Host = Host,
                        Http = new() { Paths = [rule] },
                    },
                ],
            },
        };
    }

    static HttpRoute HttpRoute(string path, params string[] annotations)
    {
        HttpRouteRule rule = new()
        {
            Matches =
            [
                new()
                {
                    Path = new() { Value = path },
                    Method = "POST",
                },
            ],
            BackendRefs = [new() { Name = "web", Port = 80 }],
        };
        return new()
        {
            Metadata = Meta("shop/route", 5, annotations),
            Spec = new()
            {
                ParentRefs = [new() { Name = "door" }],
                Hostnames = [Host],
                Rules = [rule],
            },
        };
    }
}
