using System.Net;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Services;

namespace Orchestrator.Reconcile.Tests;

public sealed class KubernetesServiceTests
{
    [Theory]
    [InlineData("web", "10.96.7.7", "default", true)]
    [InlineData("web", "10.96.0.1", "default", false)]
    [InlineData("kubernetes", "10.96.7.7", "kube-system", true)]
    public void A_user_s_Service_keeps_its_name_and_its_address(
        string name,
        string address,
        string expectedNamespace,
        bool isUsual
    )
    {
        var users = new Service
        {
            Metadata = new() { Namespace = "default", Name = name },
            Spec = new() { ClusterIp = address },
        };
        var state = ClusterState.Of([
            new Namespace { Metadata = new() { Name = "default" } },
            new Namespace { Metadata = new() { Name = "kube-system" } },
            users,
        ]);
        IPEndPoint[] servers = [IPEndPoint.Parse("10.0.0.1:6440"), IPEndPoint.Parse("10.0.0.2:6440")];
        state = KubernetesServiceReconciler
            .Decide(state, servers, new Ids(1))
            .Aggregate(state, (before, each) => before.With(Assert.IsType<Create>(each).Resource));

        var api = Assert.IsType<Service>(KubernetesService.Find(state.Find));
        Assert.Equal(
            (expectedNamespace, isUsual),
            (api.Namespace, api.Spec.ClusterIp == KubernetesService.UsualAddress)
        );
        Assert.Same(users, state.Find(users.Key));
        var pool = Assert.Single(NodeServices.Of(api, state.All<EndpointSlice>(EndpointSlice.KindName), "n1")).Pool;
        Assert.Equal([new("10.0.0.1", 6440), new("10.0.0.2", 6440)], pool.Targets);
        Assert.Empty(KubernetesServiceReconciler.Decide(state, servers, new Ids(1)));
    }
}
