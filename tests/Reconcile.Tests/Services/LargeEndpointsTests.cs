using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Services;

namespace Orchestrator.Reconcile.Tests.Services;

public sealed class LargeEndpointsTests
{
    static readonly Service Web = new()
    {
        Metadata = new ObjectMeta
        {
            Name = "web",
            Namespace = "default",
            Uid = "web",
        },
        Spec = new ServiceSpec
        {
            Selector = new Dictionary<string, string> { ["app"] = "it" },
            Ports = [new ServicePort { Port = 80 }],
        },
    };

    [Fact]
    public void They_are_truncated_with_ready_addresses_first_and_written_less_often_than_slices()
    {
        var state = Given.State([
            Web,
            .. Enumerable.Range(0, 1010).Select(i => Given.Pod($"web-{i:d4}", readySince: i < 20 ? null : 50)),
        ]);
        state = Given.After(state, Reconcile(state, seconds: 0));
        var endpoints = state.Find<Unstructured>(EndpointsReconciler.KindName, "default", "web")!;
        var subset = endpoints.Field("subsets")!.Value[0];
        Assert.Equal(
            (990, 10),
            (subset.GetProperty("addresses").GetArrayLength(), subset.GetProperty("notReadyAddresses").GetArrayLength())
        );
        Assert.Equal("truncated", endpoints.Metadata.Annotations["endpoints.kubernetes.io/over-capacity"]);

        state = state.Without(Given.Pod("web-1009").Key);
        var soon = Reconcile(state, seconds: 1);
        Assert.IsType<EndpointSlice>(Assert.IsType<Update>(Assert.Single(soon.Operations)).Resource);
        Assert.Equal(Given.Now.AddSeconds(20), soon.NextCheck);
        Assert.Equal(
            endpoints.Key,
            Assert
                .IsType<Update>(Assert.Single(Reconcile(Given.After(state, soon), seconds: 20).Operations))
                .Resource.Key
        );
    }

    static Plan Reconcile(ClusterState state, int seconds) =>
        EndpointSliceReconciler.Reconcile(state, Web, Given.Now.AddSeconds(seconds), new Ids(1));
}
