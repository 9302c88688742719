using Orchestrator.Model.Configuration;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Routes;

namespace Orchestrator.Reconcile.Tests.Routes;

public sealed class DeployedHostTests
{
    static readonly ClusterState Shop = With(
        Home("shop"),
        Home("blog"),
        Home("shop--pr-1", parent: "shop"),
        Deployed("shop"),
        Route("shop", "shop.test"),
        Route("shop", "*.shop.test")
    );

    [Theory]
    [InlineData("blog", "shop.test", false)]
    [InlineData("blog", "SHOP.test.", false)]
    [InlineData("blog", "api.shop.test", false)]
    [InlineData("blog", "blog.test", true)]
    [InlineData("shop", "shop.test", true)]
    [InlineData("shop--pr-1", "pr-1.shop.test", true)]
    [InlineData("shop--pr-1", "shop.test", false)]
    public void A_deployed_host_is_closed_to_other_namespaces(string @namespace, string host, bool isAdmitted) =>
        Assert.Equal(isAdmitted, Admits(Shop, Route(@namespace, host, "api")));

    [Fact]
    public void It_is_open_once_it_is_shared_or_dropped()
    {
        var api = Route("blog", "shop.test");

        Assert.True(Admits(Shop.With(Home("shop", "shop.test")).With(Home("blog", "shop.test")), api));
        Assert.False(Admits(Shop.With(Home("shop", "*.test")).With(Home("blog", "*.test")), api));
        Assert.True(Admits(Shop.Without(Route("shop", "shop.test").Key), api));
    }

    [Fact]
    public void A_namespace_that_already_serves_it_keeps_it()
    {
        var state = Shop.With(Route("blog", "shop.test", "old"));

        Assert.True(Admits(state, Route("blog", "shop.test", "new")));
        Assert.Contains(RouteReconciler.OldestFirst(state), each => each.Namespace == "blog");
    }

    [Fact]
    public void A_deploy_takes_no_host_that_another_namespace_serves()
    {
        var state = With(Home("shop"), Home("blog"), Route("shop", "shop.test"));

        Assert.True(Admits(state, Route("blog", "shop.test")));
        Assert.False(Admits(state, Deployed("blog"), Route("blog", "shop.test")));
    }

    static bool Admits(ClusterState state, params Resource[] requested) =>
        !RouteAdmission.Check(state, requested).Any();

    static ClusterState With(params Resource[] objects) =>
        objects.Aggregate(ClusterState.Empty, (state, each) => state.With(each));

    static Namespace Home(string name, string? hosts = null, string? parent = null) =>
        new()
        {
            Metadata = new()
            {
                Name = name,
                Annotations = new Dictionary<string, string> { [NamespaceGrants.Hosts] = hosts ?? "" },
                Labels = new Dictionary<string, string> { [PreviewNames.ParentLabel] = parent ?? "" },
            },
        };

    static ObjectMeta InProject(string @namespace, string name) =>
        new()
        {
            Name = name,
            Namespace = @namespace,
            Labels = new Dictionary<string, string> { [ComposeNetworks.ProjectLabel] = "app" },
        };

    static ConfigMap Deployed(string @namespace) => new() { Metadata = InProject(@namespace, "app.deploy.state") };

    static Ingress Route(string @namespace, string host, string? name = null) =>
        new()
        {
            Metadata = InProject(@namespace, name ?? host),
            Spec = new() { Rules = [new() { Host = host }] },
        };
}
