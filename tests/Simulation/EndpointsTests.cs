using System.Text.Json.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Events;
using Orchestrator.Testing;

namespace Orchestrator.Simulation;

public sealed class EndpointsTests
{
    const string Kind = "Endpoints";

    static readonly ResourceKey Web = new(Service.KindName, Namespace.Default, "web");

    readonly SmallCluster _cluster = new(Cases.Seed);
    readonly KubernetesClient _api;

    public EndpointsTests()
    {
        _cluster.Start(nodes: 2);
        _api = new KubernetesClient(_cluster);
    }

    [Fact]
    public void They_list_ready_and_unready_pods_and_cost_no_revision_of_their_own()
    {
        List<Change> changes = [];
        _cluster.Changed = changes.Add;
        _api.Apply(ServiceWith("selector: {app: web}"), $"{new AppManifest("StatefulSet", "web") { Replicas = 1 }}");
        _api.Apply(
            "{apiVersion: v1, kind: Pod, metadata: {name: slow, labels: {app: web}}, spec: {containers: [{name: a, image: stuck}]}}"
        );

        var endpoints = _api.Get(Kind, "web");
        var subset = Assert.Single(endpoints["subsets"]!.AsArray())!;
        Assert.Equal(
            "endpoint-controller",
            $"{endpoints["metadata"]!["labels"]!["endpoints.kubernetes.io/managed-by"]}"
        );
        Assert.Equal(_cluster.Ready.Single().Status.PodIp, $"{Assert.Single(subset["addresses"]!.AsArray())!["ip"]}");
        Assert.Equal("slow", $"{Assert.Single(subset["notReadyAddresses"]!.AsArray())!["targetRef"]!["name"]}");
        Assert.True(
            JsonNode.DeepEquals(JsonNode.Parse("""[{"name":"http","port":8080,"protocol":"TCP"}]"""), subset["ports"])
        );
        Assert.Subset(RevisionsOf(EndpointSlice.KindName), RevisionsOf(Kind));

        _api.Merge(Kind, "web", """{"subsets":null}""");
        Assert.True(JsonNode.DeepEquals(endpoints["subsets"], _api.Get(Kind, "web")["subsets"]));

        _cluster.Write(new Delete(Web));
        _cluster.Settle();
        Assert.Empty(_api.List(Kind));

        HashSet<long> RevisionsOf(string kind) =>
            [.. changes.Where(each => each.Key.Kind == kind).Select(each => each.Revision)];
    }

    [Fact]
    public void They_do_not_hold_a_Service_that_orphans_its_dependents()
    {
        _api.Apply(ServiceWith("selector: {app: web}"));
        _api.Merge(Service.KindName, "web", """{"metadata":{"finalizers":["orphan"]}}""");
        _cluster.Write(new Delete(Web));
        _cluster.Settle();
        Assert.Null(_cluster.State.Find(Web));
        Assert.Null(_api.Get(Kind, "web")["metadata"]!["ownerReferences"]);
    }

    [Fact]
    public void A_users_own_are_served_but_for_addresses_that_a_slice_may_not_have()
    {
        List<Occurrence> events = [];
        _cluster.Changed = change => events.AddRange(ChangeEvents.Of(change, _cluster.State));
        _api.Apply(ServiceWith(""));
        Assert.Empty(_api.List(Kind));

        // As orch apply, since the Kubernetes API rejects such addresses.
        _cluster.Apply(
            """
            {"apiVersion":"v1","kind":"Endpoints","metadata":{"name":"web"},"subsets":[{"ports":[{"name":"http","port":5432}],
             "addresses":[{"ip":"192.0.2.7"},{"ip":"127.0.0.1"},{"ip":"169.254.1.1"},{"ip":"192.0.2"}],"notReadyAddresses":[{"ip":"192.0.2.8"}]}]}
            """
        );
        var slice = Assert.Single(Slices());
        Assert.Equal(
            [("192.0.2.7", true), ("192.0.2.8", false)],
            slice.Endpoints.Select(each => (each.Addresses[0], each.Conditions.Ready == true))
        );
        Assert.Equal(("http", 5432), (slice.Ports.Single().Name, slice.Ports[0].Port));
        Assert.Contains(
            "127.0.0.1",
            Assert.Single(events, each => each.Reason == "InvalidEndpoints").Message,
            StringComparison.Ordinal
        );

        _cluster.Write(new Delete(Web with { Kind = Kind }));
        _cluster.Settle();
        Assert.Empty(Slices());

        IEnumerable<EndpointSlice> Slices() => _cluster.State.All<EndpointSlice>(EndpointSlice.KindName);
    }

    static string ServiceWith(string selector) =>
        "{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {"
        + AppManifest.Fields(selector, "ports: [{name: http, port: 80, targetPort: 8080}]")
        + "}}";
}
