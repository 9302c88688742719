using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Routes;

namespace Orchestrator.Reconcile.Tests.Routes;

public sealed class PreviewHostTests
{
    [Theory]
    [InlineData("shop.test", false)]
    [InlineData("WWW.shop.test.", false)]
    [InlineData("*.shop.test", false)]
    [InlineData("pr.shop.test", true)]
    [InlineData("*.pr.shop.test", true)]
    public void A_preview_gets_no_route_or_certificate_for_production_by_the_grant_that_it_inherits(
        string host,
        bool isAllowed
    )
    {
        var state = ClusterState
            .Empty.With(Home("shop", parent: ""))
            .With(Home("shop--pr", parent: "shop"))
            .With(Route("shop", "shop.test"))
            .With(Route("shop", "www.shop.test"));

        Assert.Equal(isAllowed, !RouteAdmission.Check(state, [Route("shop--pr", host)]).Any());
        Assert.Equal(isAllowed, HostOwners.AllowCertificate(state, "shop--pr", host));
    }

    static Namespace Home(string name, string parent) =>
        new()
        {
            Metadata = new()
            {
                Name = name,
                Annotations = new Dictionary<string, string> { [NamespaceGrants.Hosts] = "shop.test,*.shop.test" },
                Labels = new Dictionary<string, string> { [PreviewNames.ParentLabel] = parent },
            },
        };

    static Ingress Route(string @namespace, string host) =>
        new()
        {
            Metadata = new() { Name = host, Namespace = @namespace },
            Spec = new() { Rules = [new() { Host = host }] },
        };
}
