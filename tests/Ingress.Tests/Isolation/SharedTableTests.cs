using System.Text.Json.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Gateways;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Routes;
using static Orchestrator.Ingress.Tests.Nginx.ManifestSite;

namespace Orchestrator.Ingress.Tests.Isolation;

/// <summary>What a namespace may take of the route table: hosts, ports and room.</summary>
public sealed class SharedTableTests
{
    const string Gateway = """
        apiVersion: gateway.networking.k8s.io/v1
        kind: Gateway
        metadata: {name: outer}
        spec:
          gatewayClassName: orch
          listeners: [{name: public, port: 80, protocol: HTTP}, {name: internal, port: 9000, protocol: HTTP}]
        """;

    [Fact]
    public async Task An_alias_copies_only_the_routes_of_its_own_namespace()
    {
        await using var site = await StartAsync(
            IngressOf("shop", ["/"], [], home: "shop"),
            IngressOf("web", ["/web"], ["server-alias=alias.example,app.example."])
        );

        await site.ExpectAsync(
            ("http://alias.example/web", "web /web"),
            ("http://alias.example/", "404"),
            ("/", "shop /")
        );
    }

    [Theory]
    [InlineData("www.shop.example")]
    [InlineData("*.shop.example")]
    public async Task No_other_namespace_gets_the_requests_for_a_host_that_was_given(string given)
    {
        const string Shop = "www.shop.example";
        await using var site = await StartAsync(
            NamespaceOf("shop", $"hosts: '{given}'"),
            IngressOf("older", ["/cart"], ["server-snippet=deny all;"], Shop),
            IngressOf("wildcard", ["/"], [], "*.shop.example"),
            IngressOf(
                "aliased",
                ["/"],
                [$"server-alias={Shop}", "from-to-www-redirect=true"],
                "shop.example",
                """ "defaultBackend": {"service": {"name": "rest", "port": {"number": 80}}}, """
            ),
            Gateway,
            ServiceOf("public"),
            RouteOf("public", Shop),
            IngressOf("shop", ["/cart"], [], Shop, home: "shop")
        );

        await site.ExpectAsync(
            ($"http://{Shop}/cart", "shop /cart"),
            ($"http://{Shop}/", "404"),
            ($"http://{Shop}./", "404"),
            ($"http://{Shop}/public", "404"),
            ("/", "rest /")
        );
        Assert.Contains("belongs to another namespace", site.StatusOf("older"));
    }

    [Fact]
    public async Task A_listener_is_served_only_by_an_ingress_that_has_its_port()
    {
        await using var site = await StartAsync(
            Gateway,
            ServiceOf("public"),
            ServiceOf("internal"),
            RouteOf("public"),
            RouteOf("internal")
        );

        await site.ExpectAsync(("/public", "public /public"), ("/internal", "404"));
        Assert.Equal(["public 1 Accepted", "internal 0 PortUnavailable"], Listeners(site.State));
        Assert.Null(new IngressPorts(8080, 9000).Announce(site.State, "other"));

        IngressPorts inner = new(9000, 9443);
        var state = site.State.With(Assert.IsType<Create>(inner.Announce(site.State, "inner")).Resource);
        Assert.Null(inner.Announce(state, "inner"));
        Assert.Equal(["public 1 Accepted", "internal 1 Accepted"], Listeners(state));
        Assert.Contains(RouteReconciler.Compute(state, inner).Routes, route => route.Path == "/internal");
        Assert.Equal("/public", RouteReconciler.Compute(state, new(80, 443)).Routes.Single().Path);
    }

    [Theory]
    [InlineData(300, 1000, 1, "10000 routes")]
    [InlineData(1500, 0, 1, "1000 routes for one host")]
    [InlineData(300, 0, 5000, "16 MiB")]
    public async Task A_stored_ingress_beyond_the_limits_is_blocked_and_others_are_served(
        int paths,
        int aliases,
        int users,
        string limit
    )
    {
        var large = IngressOf(
            "large",
            [.. Enumerable.Range(0, paths).Select(i => $"/p{i}")],
            [
                "auth-type=basic",
                "auth-secret=users",
                $"server-alias={string.Join(',', Enumerable.Range(0, aliases).Select(i => $"a{i}.example"))}",
            ]
        );
        await using var site = await StartAsync(
            large,
            Web(),
            SecretOf(
                "users",
                ("auth", string.Concat(Enumerable.Range(0, users).Select(i => $"u{i}:{{PLAIN}}secret\n")))
            ),
            IngressOf("own", ["/"], [], "own.example"),
            IngressOf("shop", ["/"], [], "shop.example", home: "shop")
        );

        await site.ExpectAsync(
            ("/p0", "503"),
            ($"/p{paths - 1}", "503"),
            ("http://own.example/", "own /"),
            ("http://shop.example/", "shop /")
        );
        Assert.InRange(site.Table.CalculateSize(), 1, 100_000);
        Assert.Contains(limit, site.StatusOf("large"));
    }

    [Fact]
    public async Task A_blocked_ingress_may_shrink_but_not_grow()
    {
        await using var site = await StartAsync(Large(1100));

        Assert.Empty(Check(Large(1050)));
        Assert.Empty(Check(IngressOf("other", ["/"], [], "other.example")));
        Assert.Single(Check(Large(1101)));

        static string Large(int paths) => IngressOf("large", [.. Enumerable.Range(0, paths).Select(i => $"/p{i}")], []);

        IEnumerable<string> Check(string manifest) =>
            RouteAdmission
                .Check(site.State, [Manifests.ManifestReader.Read([new("test.yaml", manifest)]).Objects[0].Resource])
                .Select(each => each.Problem);
    }

    [Fact]
    public async Task Variables_do_not_multiply_a_request()
    {
        await using var site = await StartAsync(
            Web($"temporal-redirect=/{string.Concat(Enumerable.Repeat("$http_a", 1000))}")
        );

        Assert.Equal(431, (await site.SendAsync("/", $"A: {new string('a', 10_000)}")).Status);
        Assert.Equal(302, (await site.SendAsync("/", "A: a")).Status);
    }

    static IEnumerable<string> Listeners(ClusterState state)
    {
        var written = GatewayReconciler
            .Reconcile(state, DateTimeOffset.UnixEpoch)
            .Operations.OfType<UpdateStatus>()
            .Select(each => ModelJson.DecodeResource(ModelJson.Encode(each.Resource)))
            .ToList();
        var settled = written.Aggregate(state, (known, each) => known.With(each));
        Assert.True(GatewayReconciler.Reconcile(settled, DateTimeOffset.UnixEpoch.AddDays(1)).IsEmpty);
        return JsonNode.Parse(ModelJson.Encode(written.OfType<Gateway>().Single().Status))!["listeners"]!
            .AsArray()
            .Select(each => $"{each!["name"]} {each["attachedRoutes"]} {each["conditions"]![0]!["reason"]}");
    }

    static string RouteOf(string listener, string host = Host) =>
        $$"""
            apiVersion: gateway.networking.k8s.io/v1
            kind: HTTPRoute
            metadata: {name: {{listener}} }
            spec:
              parentRefs: [{name: outer, sectionName: {{listener}} }]
              hostnames: [{{host}}]
              rules: [{matches: [{path: {value: /{{listener}} } }], backendRefs: [{name: {{listener}}, port: 80}]}]
            """;
}
