using System.Net;
using Orchestrator.ControlPlane.Network;
using Orchestrator.Ingress.Forwarding;
using Orchestrator.Manifests;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Routes;
using static Orchestrator.Ingress.Tests.Nginx.ManifestSite;

namespace Orchestrator.Ingress.Tests.Isolation;

/// <summary>Where a route may lead. Only listeners of the test are dialled; all other addresses are decisions.</summary>
public sealed class UpstreamTests
{
    const string AuthService =
        "{apiVersion: v1, kind: Service, metadata: {name: auth, namespace: sso}, spec: {selector: {app: auth}, clusterIP: 10.96.0.9, ports: [{port: 80, targetPort: 4180}]}}";

    [Theory]
    [InlineData("10.244.1.2", "", true)] // its own pod
    [InlineData("10.244.1.3", "", false)]
    [InlineData("10.244.1.3.", "", false)]
    [InlineData("10.244.259", "", false)]
    [InlineData("0x0af40103", "", false)]
    [InlineData("10.96.0.9", "", false)]
    [InlineData("192.0.2.1", "", false)]
    [InlineData("192.0.2.1", "192.0.2.1/32", true)]
    [InlineData("169.254.169.254", "192.0.2.1/32", false)]
    [InlineData("192.0.2.2", "", true)]
    public void An_external_name_that_is_a_protected_address_needs_a_grant(string target, string granted, bool isServed)
    {
        var state = Cluster(
            NamespaceOf("default", $"allowed-upstreams: '{granted}'"),
            AuthService,
            Web(),
            ServiceOf("web", $""" "type": "ExternalName", "externalName": "{target}", """)
        );

        Assert.Equal(isServed, RouteReconciler.Compute(state).Backends.Single().Destinations.Any());
        var status = (Model.Services.Ingress)
            IngressReconciler.Reconcile(state, default).Operations.OfType<UpdateStatus>().Single().Resource;
        Assert.Equal(isServed, status.Status.Conditions[0].Message is null);
    }

    [Theory]
    [InlineData(
        "127.0.0.2 0.0.0.0 ::1 :: ::ffff:127.0.0.1 169.254.169.254 fe80::1%1 fd00:ec2::254 100.100.100.200",
        80,
        false
    )]
    [InlineData("10.244.1.3 ::ffff:10.244.1.3 10.96.0.9", 80, false)]
    [InlineData("192.0.2.1 192.0.2.9", 6440, false)]
    [InlineData("192.0.2.1 192.0.2.9", 443, true)]
    [InlineData("192.0.2.2 2001:db8::1", 6440, true)]
    public void The_address_that_a_name_resolves_to_decides(string addresses, int port, bool isAllowed)
    {
        DialPolicy policy = new(
            RouteMessages.Of(RouteReconciler.Compute(Cluster())),
            [IPAddress.Parse("192.0.2.9")],
            [80, 443]
        );
        Assert.All(addresses.Split(' ').Select(IPAddress.Parse), address =>
        {
            Assert.Equal(isAllowed, policy.Refusal(address, port, "") is null);
            Assert.Null(policy.Refusal(address, port, "0.0.0.0/0,::/0"));
        });
    }

    [Fact]
    public async Task A_grant_and_its_open_connections_serve_only_its_namespace_and_only_while_it_lasts()
    {
        await using var own = await Pod.Named("marker");
        string[] routes =
        [
            Web($"auth-url=http://{own.Address}/"),
            IngressOf("other", ["/other"], [$"auth-url=http://{own.Address}/"], home: "other"),
            $$"""{apiVersion: v1, kind: Service, metadata: {name: alias}, spec: {type: ExternalName, externalName: localhost, ports: [{port: 80, targetPort: {{own.Address.Split(':')[1]}} }]} }""",
            IngressOf("alias", ["/alias"], []),
        ];
        await using var site = await StartAsync([NamespaceOf("default", "allowed-upstreams: 127.0.0.1/32"), .. routes]);
        await site.ExpectAsync(("/", "web /"), ("/other", "500"));
        Assert.Equal(200, (await site.SendAsync("/alias")).Status);

        await site.ApplyAsync(routes);
        await site.ExpectAsync(("/", "500"), ("/alias", "502"));
    }

    [Theory]
    [InlineData("podSelector: {}", "nobody", false)]
    [InlineData("podSelector: {}", "default", true)]
    [InlineData("podSelector: {matchLabels: {app: db}}", "nobody", true)]
    [InlineData("ingress: [{from: [{podSelector: {}}]}]", "nobody", false)]
    [InlineData("ingress: [{from: [{namespaceSelector: {}}], ports: [{port: 4180}]}]", "nobody", true)]
    [InlineData("ingress: [{ports: [{port: 9090}]}]", "nobody", false)]
    public async Task An_auth_service_of_another_namespace_must_be_open_or_granted(
        string policy,
        string grantee,
        bool isServed
    )
    {
        await using var site = await StartAsync(
            AuthService,
            Web("auth-url=http://auth.sso.svc/check"),
            $$"""{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: p, namespace: sso}, spec: { {{policy}} } }""",
            $$"""
            apiVersion: gateway.networking.k8s.io/v1beta1
            kind: ReferenceGrant
            metadata: {name: auth, namespace: sso}
            spec: {from: [{group: networking.k8s.io, kind: Ingress, namespace: {{grantee}} }], to: [{group: "", kind: Service, name: auth}]}
            """
        );

        await site.ExpectAsync(("/", isServed ? "web /" : "503"));
        Assert.Equal(isServed, site.Table.Backends.Any(each => each.Id == "sso/auth:80"));
        Assert.Equal(!isServed, site.Warnings.Any(each => each.Contains("is isolated")));
    }

    [Theory]
    [InlineData("http://auth.sso/", "sso/auth:80", null)]
    [InlineData("http://gone.sso/", "sso/gone:80", "there is no service sso/gone")]
    [InlineData("http://auth.gone.svc/", "gone/auth:80", "there is no service gone/auth")]
    [InlineData("https://auth.sso/", "", "write auth.sso.svc")]
    [InlineData("http://auth.example/", "", null)]
    public void The_name_of_a_service_is_not_sent_to_the_nodes_resolver_in_silence(
        string url,
        string backend,
        string? warning
    )
    {
        var state = Cluster(NamespaceOf("sso"), AuthService, Web($"auth-url={url}"));

        Assert.Equal(backend, RouteReconciler.Compute(state).Routes.Single().Policy.Access?.AuthBackend);
        var warnings = BlockWarnings
            .Of(state, [.. state.All<Model.Services.Ingress>("Ingress")])
            .SelectMany(each => each);
        if (warning is null)
            Assert.Empty(warnings);
        else
            Assert.Contains(warning, Assert.Single(warnings));
    }

    static ClusterState Cluster(params string[] manifests)
    {
        var read = ManifestReader.Read([.. manifests.Select(text => new ManifestFile("test.yaml", text))]);
        Assert.Empty(read.Problems);
        Node node = new()
        {
            Metadata = new() { Name = "n1" },
            Spec = new() { PodCidr = "10.244.1.0/24" },
            Status = new() { Addresses = [new() { Type = NodeAddress.InternalIp, Address = "192.0.2.1" }] },
        };
        return ClusterState.Of([
            node,
            PodAt("default", "10.244.1.2"),
            PodAt("sso", "10.244.1.3"),
            .. read.Objects.Select(each => each.Resource),
        ]);

        static Model.Pods.Pod PodAt(string home, string address) =>
            new()
            {
                Metadata = new() { Name = "pod", Namespace = home },
                Status = new() { PodIp = address },
            };
    }
}
