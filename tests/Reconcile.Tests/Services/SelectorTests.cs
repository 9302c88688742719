using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Services;

namespace Orchestrator.Reconcile.Tests.Services;

public sealed class SelectorTests
{
    [Fact]
    public void A_service_that_no_longer_chooses_pods_loses_its_slices_and_keeps_those_of_others()
    {
        Service service = new()
        {
            Metadata = new ObjectMeta { Name = "web", Namespace = "default", Uid = "web" },
            Spec = new ServiceSpec { ClusterIp = "10.96.0.9", ClusterIps = ["10.96.0.9"], Selector = new Dictionary<string, string> { ["app"] = "it" }, Ports = [new ServicePort { Port = 80 }] },
        };
        var made = EndpointSliceReconciler.Reconcile(Given.State(service, Given.Pod("web-1")), service, Given.Now, new Ids(1)).Operations.OfType<Create>().Select(create => create.Resource).ToList();
        Assert.Equal("10.244.1.2", Assert.Single(made.OfType<EndpointSlice>()).Endpoints.Single().Addresses.Single());

        var without = service with { Spec = service.Spec with { Selector = new Dictionary<string, string>() } };
        EndpointSlice own = new() { Metadata = new ObjectMeta { Name = "web-mine", Namespace = "default", Uid = "mine", Labels = new Dictionary<string, string> { [EndpointSlice.ServiceLabel] = "web" } } };
        var operations = EndpointSliceReconciler.Reconcile(Given.State([without, own, .. made]), without, Given.Now, new Ids(2)).Operations;
        Assert.Equal(made.Select(each => each.Key), operations.Where(each => each is not Expect).Select(each => Assert.IsType<Delete>(each).Key));
    }

    [Fact]
    public void A_pod_that_is_asked_to_stop_while_its_readiness_is_written_down_is_not_listed_any_more()
    {
        Service service = new()
        {
            Metadata = new ObjectMeta { Name = "web", Namespace = "default", Uid = "web" },
            Spec = new ServiceSpec { ClusterIp = "10.96.0.9", ClusterIps = ["10.96.0.9"], Selector = new Dictionary<string, string> { ["app"] = "it" }, Ports = [new ServicePort { Port = 80 }] },
        };
        var seen = Given.State(service, Given.Pod("web-1"));
        var late = EndpointSliceReconciler.Reconcile(seen, service, Given.Now, new Ids(1)).Operations;
        var now = Apply(seen, new Delete(new ResourceKey(Pod.KindName, "default", "web-1"))).Next;

        Assert.IsType<Conflict>(Apply(now, [.. late]).Result);
        var slice = Apply(now, [.. EndpointSliceReconciler.Reconcile(now, service, Given.Now, new Ids(1)).Operations]).Next.All<EndpointSlice>(EndpointSlice.KindName).Single();
        Assert.False(slice.Endpoints.Single().Conditions.Ready);

        static Transition Apply(ClusterState state, params IReadOnlyList<Operation> operations) =>
            StateMachine.Apply(state, new Command($"r{state.Revision}", Given.Now, "test") { Operations = operations });
    }
}
