using System.Net;
using System.Net.Sockets;
using Orchestrator.Contracts;
using Orchestrator.ControlPlane.Servers;
using Orchestrator.Diagnosis;
using Orchestrator.Model.State;
using Orchestrator.NodeAgent.Networking.Vip;
using Orchestrator.Reconcile.Nodes;
using Orchestrator.ServerCore.Peering;

namespace Orchestrator.ControlPlane.Tests;

public sealed class VipTests
{
    const string Vip = "192.0.2.10";

    [Theory]
    [InlineData("s1", Vip, "^$")]
    [InlineData("", Vip, "^no server holds the virtual IP")]
    [InlineData(null, Vip, "edge process does not respond$")]
    [InlineData("s2", Vip, "its holder s2 runs no ingress$")]
    [InlineData("s1", "192.0.2.11", "different virtual IPs: s1 192.0.2.10, s2 192.0.2.11")]
    public void Problems_name_their_cause(string? holder, string second, string pattern)
    {
        var state = ClusterState.Empty.With(Server("s1", Vip).ToRecord()).With(Server("s2", second).ToRecord());
        Assert.Matches(
            pattern,
            string.Concat(
                VipProblems.Of(
                    state,
                    "s1",
                    Vip,
                    "s2:6441",
                    holder is null ? null : new() { Holder = holder, Peers = { "s2" } }
                )
            )
        );

        static ServerInfo Server(string name, string vip) =>
            new(name, $"{name}:6441", $"https://{name}:6440", "") { Vip = new(vip, "", HasIngress: name == "s1") };
    }

    [Theory]
    [InlineData("", AlertNames.ServerUnhealthy)]
    [InlineData(null, AlertNames.ServerDown)]
    public void An_unreachable_server_is_the_subject_of_what_its_peers_report(string? failure, string alert)
    {
        VipStatus status = new()
        {
            Holder = "s1",
            Unreachable =
            {
                new VipUnreachableServer { Name = "s2", Ports = { 80, 443 } },
            },
        };
        string[] problems = [.. VipProblems.Of(ClusterState.Empty, "s1", Vip, null, status)];

        var finding = Assert.Single(
            ServerFindings.Conflicts([
                new("s1", true, "", problems),
                new("s2", true, failure, []),
                new("s3", true, "", problems),
            ])
        );

        Assert.Equal(("s2", alert), (finding.Subject.Name, finding.AlertName));
        Assert.Contains($"TCP 80, 443, so the virtual IP {Vip}", finding.Summary);
    }

    [Fact]
    public void A_stalled_prober_tells_a_stalled_listener_from_a_closed_port_and_its_peers_learn_that()
    {
        var own = IPAddress.Loopback;
        using Socket open = new(own.AddressFamily, SocketType.Stream, ProtocolType.Tcp),
            closed = new(own.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        open.Bind(new IPEndPoint(own, 0));
        open.Listen();
        closed.Bind(new IPEndPoint(own, 0));
        (VipProbeTarget, IPEndPoint)[] targets =
        [
            (new("s2", VipListeners.Api), (IPEndPoint)open.LocalEndPoint!),
            (new("s2", VipListeners.Http), (IPEndPoint)closed.LocalEndPoint!),
        ];
        using VipProber prober = new(own);
        var (minutes, expected) = (0, new VipAccess(VipListeners.Api, VipListeners.Http));

        Assert.True(
            SpinWait.SpinUntil(
                () =>
                {
                    prober.Step(targets, () => TimeSpan.FromMinutes(++minutes));
                    return prober.Results.GetValueOrDefault("s2") == expected;
                },
                TimeSpan.FromSeconds(30)
            )
        );

        VipDatagrams datagrams = new("key", IPAddress.Parse(Vip));
        VipCandidate self = new("s1", true, VipHealth.Healthy) { Ports = new(1, 2, 3), Probes = prober.Results };
        var heard = Assert.NotNull(datagrams.Decode(datagrams.Encode(self, default, own), own)).Peer;
        Assert.Equal((self.Ports, expected), (heard.Ports, heard.Probes["s2"]));
    }

    [Fact]
    public void A_heartbeat_counts_only_unchanged_and_for_its_cluster_address_and_sender()
    {
        var (vip, sender) = (IPAddress.Parse(Vip), IPAddress.Parse("192.0.2.1"));
        VipDatagrams datagrams = new("key", vip);
        VipCandidate self = new("s1", true, VipHealth.Cordoned) { Holder = "s2", Reach = 2 };
        var sent = datagrams.Encode(self, TimeSpan.FromSeconds(3), sender);

        Assert.Equal((self, TimeSpan.FromSeconds(3)), datagrams.Decode(sent, sender));
        Assert.Null(datagrams.Decode(sent, vip));
        Assert.Null(new VipDatagrams("other", vip).Decode(sent, sender));
        Assert.Null(new VipDatagrams("key", sender).Decode(sent, sender));
        for (var at = 0; at < sent.Length; at++)
        {
            Assert.Null(datagrams.Decode(sent.AsSpan(0, at), sender));
            Assert.Null(datagrams.Decode([.. sent[..at], (byte)~sent[at], .. sent[(at + 1)..]], sender));
        }
    }
}
