using System.Text.Json;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Contracts;
using Orchestrator.Ingress;
using Orchestrator.Ingress.Feed;
using Orchestrator.Model.Gateways;
using Orchestrator.NodeAgent.Journal;
using Orchestrator.NodeAgent.Networking.WireGuard;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore.Peering;

namespace Orchestrator.Compatibility.Formats;

/// <summary>What a release stored for the ingress, the virtual IP and WireGuard.</summary>
public sealed class NetworkFormatTests
{
    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task The_ports_of_an_ingress_still_serve_their_listener(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);
        var listener = Assert.Single(recorded.Find<Gateway>("internal").Spec.Listeners);

        Assert.True(Reconcile.Routes.IngressPorts.AnyServes(recorded.State, listener));
        Assert.False(Reconcile.Routes.IngressPorts.AnyServes(recorded.State, listener with { Port = 8081 }));
        Assert.Null(new Reconcile.Routes.IngressPorts(8080, 443).Announce(recorded.State, "s1"));
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task The_route_table_keeps_its_host_owners_and_address_ranges(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);
        var options = new IngressOptions("test", new(0, 0), [])
        {
            TableFile = recorded.Files["data/routes"],
            KeyFile = recorded.Files["data/pki/ingress-cache.key"],
        };

        var table = new TableFile(options, NullLogger<TableFile>.Instance).Read();

        Assert.NotNull(table);
        Assert.Equal(RouteTable.Parser.WithDiscardUnknownFields(true).ParseFrom(table.ToByteArray()), table);
        Assert.Contains("10.244.0.0/16", table.InternalRanges);
        Assert.Contains("10.88.0.2/32", table.MachineRanges);
        Assert.Contains(new HostOwner { Host = "granted.example", Namespace = "granted" }, table.HostOwners);
        var route = table.Routes.First(each => each.Host == "granted.example");
        Assert.True(route.NginxHeaders);
        Assert.Equal(["10.88.0.2/32"], route.Access.External.AllowedRanges);
        Assert.Equal(["10.88.0.2/32"], Assert.Single(table.Backends, each => each.ExternalName).AllowedRanges);
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task A_server_keeps_its_virtual_IP(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);

        recorded.AssertRecords("server-", ServerInfo.All(recorded.State));
        Assert.Equal(
            new("10.88.0.100", "https://10.88.0.100:6440", HasIngress: true),
            Assert.Single(VirtualIp.All(recorded.State))
        );
    }

    [Theory]
    [MemberData(nameof(Release.NamesWithFeatures), MemberType = typeof(Release))]
    public async Task WireGuard_stays_on_and_the_node_the_store_and_the_peer_have_the_same_key(string name)
    {
        using var recorded = await RecordedFeatures.OpenAsync(name);
        var mesh = MeshState.Of(recorded.State);
        var keys = WireGuardKeys.Load(recorded.Files["data/agent/wireguard.json"]);
        var network = new PodJournal(recorded.Files["n2/agent/pods"]).LoadNetwork();

        Assert.NotNull(keys);
        Assert.NotNull(network);
        keys.Save(recorded.Files["saved"]);
        recorded.AssertWhole(recorded.Text("data/agent/wireguard.json"), recorded.Text("saved"));
        recorded.AssertWhole(
            recorded.Text("n2/agent/pods/network"),
            JsonSerializer.Serialize(network, JournalJson.Default.NetworkEntry)
        );
        recorded.AssertRecords("wireguard-", mesh.Nodes.Values);
        Assert.Equal(EncryptionMode.On, mesh.Mode);
        Assert.Equal(EncryptionMode.On, network.Encryption);
        Assert.Equal(keys.Current.Public, mesh.Nodes["s1"].Key);
        Assert.Equal(keys.Current.Public, network.Peers.Single(each => each.Name == "s1").WireGuard?.Key);
    }
}
