using Orchestrator.ApiMachinery.Registry;
using Orchestrator.ApiServer.Access;
using Orchestrator.ApiServer.Admission;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Reconcile.Services;

namespace Orchestrator.Simulation;

/// <summary>A Service's externalIPs, traffic distribution and load balancer fields, as a node serves them.</summary>
public sealed class ServiceFieldTests : ControllerScenario
{
    const string External = "externalIPs: [192.0.2.7]";
    const string Pool =
        "{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: pool}, spec: {addresses: [192.0.2.240/28]}}";

    public ServiceFieldTests() => Cluster.Apply($"{new AppManifest("DaemonSet", "app")}");

    [Fact]
    public void A_port_of_an_external_IP_is_served_for_one_Service_at_a_time()
    {
        Api.Apply(Service("one", External), Service("two", External));
        Assert.Equal(2, Targets("one", "n1", "192.0.2.7").Count);
        Assert.Empty(Targets("two", "n1", "192.0.2.7"));
        Assert.Equal("ExternalIPConflict", Assert.Single(Stored<Service>("two").Status.Conditions).Type);

        Delete(Stored<Service>("one"));

        Assert.Equal(2, Targets("two", "n1", "192.0.2.7").Count);
        Assert.Empty(Stored<Service>("two").Status.Conditions);
    }

    [Theory]
    [InlineData("10.96.0.1")]
    [InlineData("10.244.3.3")]
    [InlineData("192.0.2.241")]
    public void An_address_that_the_cluster_hands_out_is_no_external_IP(string address)
    {
        Cluster.Apply(Pool, Service("one", $"externalIPs: [{address}]"));

        Assert.Empty(Targets("one", "n1", address));
    }

    [Theory]
    [InlineData(Caller.Administrators, 0)]
    [InlineData("editors", 1)]
    public void Adding_one_needs_a_cluster_wide_right(string group, int problems)
    {
        var draft = new Draft(Cluster.State, BuiltInResources.Registry, Origin.Kubernetes, Cluster.Now)
        {
            Caller = new Caller("user", [group]),
        };

        new ExternalIpPlugin().Validate(
            draft,
            new WriteStep(0, Cluster.Admit(Service("one", External)).OfType<Create>().Single())
        );

        Assert.Equal(problems, draft.Problems.Count);
    }

    [Theory]
    [InlineData("PreferSameNode", "n1", "n1")]
    [InlineData("PreferSameNode", "n3", "n2")]
    [InlineData("PreferClose", "n3", "n2")]
    [InlineData("PreferSameZone", "n4", "n1 n2")]
    public void A_node_prefers_the_nearest_endpoints(string distribution, string client, string nodes)
    {
        Api.Apply(Service("one", $"trafficDistribution: {distribution}"));
        foreach (var (node, zone) in ((string, string)[])[("n1", "a"), ("n2", "b"), ("n3", "b"), ("n4", "c")])
        {
            var taints = node is "n3" or "n4" ? "{key: empty, effect: NoSchedule}" : "";
            Api.Apply(
                $"{{apiVersion: v1, kind: Node, metadata: {{name: {node}, labels: {{topology.kubernetes.io/zone: {zone}}}}}, spec: {{taints: [{taints}]}}}}"
            );
        }

        var targets = Targets("one", client, Stored<Service>("one").Spec.ClusterIp!);

        Assert.Equal(
            nodes,
            string.Join(
                ' ',
                Cluster.Ready.Where(pod => targets.Contains(pod.Status.PodIp!)).Select(pod => pod.Spec.NodeName).Order()
            )
        );
    }

    [Fact]
    public void A_load_balancer_of_another_class_gets_nothing_from_the_pools()
    {
        const string Theirs =
            "type: LoadBalancer, loadBalancerClass: example.com/other, allocateLoadBalancerNodePorts: false";
        Cluster.Apply(Pool);
        Api.Apply(Service("theirs", Theirs), Service("ours", "type: LoadBalancer"));

        Api.Merge("Service", "theirs", """{"status":{"loadBalancer":{"ingress":[{"ip":"203.0.113.1"}]}}}""", "status");

        Assert.Equal(["203.0.113.1"], Stored<Service>("theirs").Status.Addresses);
        Assert.Null(Stored<Service>("theirs").Spec.Ports[0].NodePort);
        Assert.Equal(["192.0.2.240"], Stored<Service>("ours").Status.Addresses);
    }

    [Fact]
    public void Slices_have_upstreams_labels_and_follow_those_of_their_source()
    {
        Api.Apply(Service("one"), "{apiVersion: v1, kind: Service, metadata: {name: db}, spec: {ports: [{port: 80}]}}");
        Api.Apply(
            "{apiVersion: v1, kind: Endpoints, metadata: {name: db}, subsets: [{addresses: [{ip: 192.0.2.9, targetRef: {kind: Node, name: n1}}], ports: [{port: 80, appProtocol: http}]}]}"
        );

        Api.Merge("Service", "one", """{"metadata":{"labels":{"team":"a"}}}""");
        Api.Merge("Endpoints", "db", """{"metadata":{"labels":{"team":"b"}}}""");

        Assert.Equal(("a", EndpointSlice.ManagedByController), LabelsOf("one-0"));
        Assert.Equal(("b", EndpointSlice.ManagedByMirror), LabelsOf("db-0"));
        Assert.Equal("n1", Stored<EndpointSlice>("db-0").Endpoints.Single().TargetRef?.Name);
        Assert.Contains("'appProtocol':'http'", Shown("EndpointSlice", "db-0", "ports"), StringComparison.Ordinal);

        (string, string) LabelsOf(string slice) =>
            (
                Stored<EndpointSlice>(slice).Metadata.Labels["team"],
                Stored<EndpointSlice>(slice).Metadata.Labels[EndpointSlice.ManagedByLabel]
            );
    }

    static string Service(string name, string spec = "") =>
        $"{{apiVersion: v1, kind: Service, metadata: {{name: {name}}}, spec: {{{AppManifest.Fields("selector: {app: app}, ports: [{port: 80}]", spec)}}}}}";

    List<string> Targets(string service, string node, string address) =>
        [
            .. NodeServices
                .Of(
                    Stored<Service>(service),
                    Cluster.State.All<EndpointSlice>(EndpointSlice.KindName).Where(slice => slice.Service == service),
                    node
                )
                .Where(each => each.Frontend.Address == address)
                .SelectMany(each => each.Pool.Targets, (_, target) => target.Address),
        ];
}
