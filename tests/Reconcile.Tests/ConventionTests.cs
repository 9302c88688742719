using System.Net;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;
using Orchestrator.Model.Values;
using Orchestrator.Reconcile.Policies;
using Orchestrator.Reconcile.Services;

namespace Orchestrator.Reconcile.Tests;

/// <summary>What charts assume of every distribution.</summary>
public sealed class ConventionTests
{
    static readonly ClusterState TwoNodes = ClusterState.Of([
        new Namespace { Metadata = new() { Name = "default" } },
        new Namespace { Metadata = new() { Name = "kube-system" } },
        new Node
        {
            Metadata = new() { Name = "n1" },
            Spec = new() { PodCidr = "10.244.1.0/24" },
        },
        new Node
        {
            Metadata = new() { Name = "n2" },
            Spec = new() { PodCidr = "10.244.2.0/24" },
        },
    ]);

    [Theory]
    [InlineData("10.96.7.7", true)]
    [InlineData("10.96.0.10", false)]
    public void The_DNS_Service_leads_to_the_node_s_own_server_and_takes_nobody_s_address(string taken, bool isUsual)
    {
        var state = WithDns(
            TwoNodes.With(
                new Service
                {
                    Metadata = new() { Namespace = "default", Name = "web" },
                    Spec = new() { ClusterIp = taken },
                }
            )
        );

        Assert.Equal(isUsual, Dns(state).Spec.ClusterIp == "10.96.0.10");
        Assert.Equal(
            [(PortProtocol.UDP, new Target("10.244.2.1", 53)), (PortProtocol.TCP, new Target("10.244.2.1", 53))],
            NodeServices
                .Of(Dns(state), state.All<EndpointSlice>(EndpointSlice.KindName), "n2")
                .Select(each => (each.Frontend.Protocol, each.Pool.Targets.Single()))
        );
    }

    [Fact]
    public void A_selector_hands_the_DNS_Service_over()
    {
        var state = WithDns(TwoNodes);
        var selector = new Dictionary<string, string> { ["k8s-app"] = "kube-dns" };

        state = WithDns(state.With(Dns(state) with { Spec = Dns(state).Spec with { Selector = selector } }));

        Assert.Empty(state.All<EndpointSlice>(EndpointSlice.KindName));
        Assert.Equal(TrafficPolicy.Cluster, Dns(state).Spec.InternalTrafficPolicy);
    }

    [Theory]
    [InlineData(443, null, null, "10.0.0.1:6440 10.0.0.2:6440")]
    [InlineData(6443, "10.0.0.2/32", null, "10.0.0.2:6440")]
    [InlineData(443, "0.0.0.0/0", "10.0.0.0/24", "")]
    [InlineData(443, "::/0", null, "")]
    [InlineData(80, null, null, "")]
    public void An_egress_rule_allows_the_API_by_its_usual_ports(
        int port,
        string? block,
        string? except,
        string expected
    )
    {
        IPEndPoint[] servers = [IPEndPoint.Parse("10.0.0.1:6440"), IPEndPoint.Parse("10.0.0.2:6440")];
        var state = KubernetesServiceReconciler.Decide(TwoNodes, servers, new Ids(1)).Aggregate(TwoNodes, Apply);
        NetworkPolicyEgressRule rule = new()
        {
            Ports = [new() { Port = new IntOrString(port) }],
            To = block is null
                ? []
                :
                [
                    new()
                    {
                        IpBlock = new() { Cidr = block, Except = except is null ? [] : [except] },
                    },
                ],
        };

        var plan = NetworkPolicyReconciler.Reconcile(
            state,
            new()
            {
                Metadata = new() { Namespace = "default", Name = "api" },
                Spec = new() { Egress = [rule] },
            }
        );

        var policy = Assert.IsType<NetworkPolicy>(Assert.IsType<UpdateStatus>(Assert.Single(plan.Operations)).Resource);
        Assert.Equal(
            expected,
            string.Join(
                ' ',
                policy
                    .Status.Egress[0]
                    .Named.SelectMany(each => each.Addresses, (each, address) => $"{address}:{each.Port}")
            )
        );
    }

    static Service Dns(ClusterState state) =>
        Assert.IsType<Service>(state.Find(new(Service.KindName, "kube-system", "kube-dns")));

    static ClusterState WithDns(ClusterState state)
    {
        for (var round = 0; round < 2; round++)
            state = DnsServiceReconciler.Decide(state, new Ids(round)).Aggregate(state, Apply);
        Assert.Empty(DnsServiceReconciler.Decide(state, new Ids(2)));
        return state;
    }

    static ClusterState Apply(ClusterState state, Operation operation) =>
        operation switch
        {
            Create create => state.With(create.Resource),
            Update update => state.With(update.Resource),
            _ => state.Without(Assert.IsType<Delete>(operation).Key),
        };
}
