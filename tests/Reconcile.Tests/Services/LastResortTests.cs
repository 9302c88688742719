using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Services;

namespace Orchestrator.Reconcile.Tests.Services;

/// <summary>Where connections go while pods are replaced.</summary>
public sealed class LastResortTests
{
    static readonly Service Web = new()
    {
        Metadata = new ObjectMeta { Name = "web", Namespace = "default", Uid = "web" },
        Spec = new ServiceSpec { ClusterIp = "10.96.0.9", ClusterIps = ["10.96.0.9"], Selector = new Dictionary<string, string> { ["app"] = "it" }, Ports = [new ServicePort { Port = 80 }] },
    };

    [Fact]
    public void A_pod_on_its_way_out_gets_connections_only_while_it_answers_and_no_other_is_ready()
    {
        var leaving = At("10.244.1.2", Leaving(Given.Pod("old")));
        Assert.Equal(["10.244.1.2"], Targets(leaving));
        Assert.Equal(["10.244.1.2"], Targets(leaving, At("10.244.1.3", Given.Pod("starting", readySince: null))));
        Assert.Equal(["10.244.1.3"], Targets(leaving, At("10.244.1.3", Given.Pod("new"))));
        Assert.Empty(Targets(At("10.244.1.2", Leaving(Given.Pod("ended", readySince: null)))));
    }

    [Fact]
    public void A_service_that_tells_of_pods_which_are_not_ready_does_so_until_they_are_gone()
    {
        var all = Web with { Spec = Web.Spec with { PublishNotReadyAddresses = true } };
        Assert.Equal(["10.244.1.2", "10.244.1.3"], Targets(all, [At("10.244.1.2", Leaving(Given.Pod("a", readySince: null))), At("10.244.1.3", Given.Pod("b"))]).Order(StringComparer.Ordinal));
    }

    static IEnumerable<string> Targets(params IReadOnlyList<Pod> pods) => Targets(Web, pods);

    static IEnumerable<string> Targets(Service service, IReadOnlyList<Pod> pods)
    {
        var slices = EndpointSliceReconciler.Reconcile(Given.State([service, .. pods]), service, Given.Now, new Ids(1)).Operations.OfType<Create>().Select(create => create.Resource).OfType<EndpointSlice>();
        return NodeServices.Of(service, slices, "n1").SelectMany(each => each.Pool.Targets).Select(target => target.Address);
    }

    static Pod At(string address, Pod pod) => pod with { Status = pod.Status with { PodIp = address } };

    static Pod Leaving(Pod pod) => pod with { Metadata = pod.Metadata with { DeletionTimestamp = Given.Now } };
}
