using Orchestrator.Model.Meta;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Storage;
using Orchestrator.Model.Values;
using Orchestrator.Model.Workloads;
using Orchestrator.Reconcile.Services;
using Orchestrator.Reconcile.StatefulSets;

namespace Orchestrator.Reconcile.Tests.StatefulSets;

/// <summary>What each pod of a StatefulSet has of its own: a name below the set's service, and claims.</summary>
public sealed class IdentityTests
{
    static readonly Dictionary<string, string> Labels = new() { ["app"] = "db" };

    [Fact]
    public void A_new_pod_is_found_by_its_name_below_the_service_of_the_set()
    {
        var pod = Created(Set("db")).OfType<Pod>().Single();
        pod = pod with { Status = Given.Pod("any").Status };
        Service service = new() { Metadata = new ObjectMeta { Name = "db", Namespace = "default", Uid = "service" }, Spec = new ServiceSpec { ClusterIp = "None", Selector = Labels } };
        var slice = EndpointSliceReconciler.Reconcile(Given.State(service, pod), service, Given.Now, new Ids(1)).Operations.OfType<Create>().Select(create => create.Resource).OfType<EndpointSlice>().First();
        Assert.Equal("db-0", Assert.Single(slice.Endpoints).Hostname);
    }

    [Fact]
    public void The_service_is_no_part_of_the_revision_so_that_pods_without_such_a_name_run_on() =>
        Assert.Equal(Created(Set(null)).OfType<ControllerRevision>().Single().Name, Created(Set("db")).OfType<ControllerRevision>().Single().Name);

    [Fact]
    public void Its_claims_are_chosen_by_the_selector_of_the_set()
    {
        var claim = Created(Set("db")).OfType<PersistentVolumeClaim>().Single();
        Assert.Equal("db", claim.Metadata.Labels["app"]);
        Assert.Equal("fast", claim.Metadata.Labels["disk"]);
    }

    [Theory]
    [InlineData("db", 1)]
    [InlineData("an earlier set", 0)]
    public void No_pod_is_made_for_a_claim_that_is_about_to_go_with_an_earlier_set(string owner, int made)
    {
        var claim = new PersistentVolumeClaim
        {
            Metadata = new ObjectMeta { Name = "data-db-0", Namespace = "default", Uid = "c", OwnerReferences = [new() { ApiVersion = "apps/v1", Kind = StatefulSet.KindName, Name = "db", Uid = owner }] },
        };
        Assert.Equal(made, Created(Set("db"), claim).OfType<Pod>().Count());
    }

    static List<Resource> Created(StatefulSet set, params Resource[] others) => [.. StatefulSetReconciler.Reconcile(Given.State([set, .. others]), set, Given.Now, new Ids(1)).Operations.OfType<Create>().Select(create => create.Resource)];

    static StatefulSet Set(string? service) => new()
    {
        Metadata = new ObjectMeta { Name = "db", Namespace = "default", Uid = "db" },
        Spec = new StatefulSetSpec
        {
            Replicas = 1,
            ServiceName = service,
            Selector = new LabelSelector { MatchLabels = Labels },
            Template = new PodTemplate { Metadata = new ObjectMeta { Labels = Labels }, Spec = new PodSpec { Containers = [new Container { Name = "main", Image = "main" }] } },
            VolumeClaimTemplates = [new ClaimTemplate { Metadata = new ObjectMeta { Name = "data", Labels = new Dictionary<string, string> { ["disk"] = "fast" } } }],
        },
    };
}
