using Orchestrator.Contracts;
using Orchestrator.Contracts.Security;
using Orchestrator.ControlPlane.Mesh;
using Orchestrator.ControlPlane.Nodes;
using Orchestrator.Model.Meta;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Pods;
using Orchestrator.Model.State;
using Orchestrator.ServerCore.Leading;
using Orchestrator.ServerCore.Peering;
using Orchestrator.ServerCore.Security;

namespace Orchestrator.ControlPlane.Tests.Nodes;

public sealed class PodEncryptionTests
{
    static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;

    ClusterState _state = ClusterState.Empty.With(NodeOf("a")).With(NodeOf("b"));

    [Fact]
    public void It_begins_once_all_servers_and_nodes_can_and_ends_only_when_no_server_asks_for_it()
    {
        _state = _state.With(
            new Pod
            {
                Metadata = new() { Name = "web", Namespace = "default" },
                Spec = new() { Containers = [] },
            }
        );
        Assert.Equal(EncryptionMode.Unspecified, Start("s2", null));
        Assert.Null(Problem());
        Report("a", new() { Key = Key(1), Ready = true });
        Assert.Equal(EncryptionMode.Preparing, Start("s1", "wireguard"));
        Assert.Equal(EncryptionMode.Preparing, Start("s2", "wireguard"));
        Assert.Equal("pod traffic is not encrypted yet: waiting for the WireGuard tunnels of b", Problem());
        Assert.EndsWith(
            EncryptionSwitch.Unsupported,
            EncryptionSwitch.ProblemOf(_state, "b", false, null),
            StringComparison.Ordinal
        );

        Report("b", new() { Key = Key(2), Ready = true });
        Assert.Equal(EncryptionMode.On, Start("s2", "wireguard"));
        Assert.Null(Problem());
        Assert.Equal(EncryptionMode.On, Start("s1", "none"));
        Assert.Equal("servers s2 and s1 differ in --pod-encryption, so it stays on", Problem());
        Assert.Equal(EncryptionMode.On, Start("s2", null));
        Assert.Equal(EncryptionMode.Off, Start("s1", "none"));

        string? Problem() => EncryptionSwitch.ProblemOf(_state, "a", true, null);
    }

    [Fact]
    public void A_cluster_without_pods_waits_only_for_an_ingress_that_would_be_cut_off()
    {
        MemberRecord ingress = new(Purpose.Ingress, "edge", "1", Now);
        Apply(ingress.Put(_state));
        Assert.Equal(EncryptionMode.Preparing, Start("s1", "wireguard"));
        Apply((ingress with { Removed = Now }).Put(_state));
        Assert.Equal(EncryptionMode.On, Start("s1", "wireguard"));
    }

    [Fact]
    public void A_node_cannot_publish_the_key_of_another_or_an_invalid_one()
    {
        Report("a", new() { Key = Key(1), NextKey = Key(2) });
        foreach (var key in (string[])[Key(1), Key(2), "remove", Key(1)[..42] + "F=", Key(3) + "\n"])
        {
            Report("b", new() { Key = key });
            Report("b", new() { Key = Key(3), NextKey = key });
            Assert.Null(NodeKeys.PeerOf(_state, "b"));
            Assert.StartsWith(
                "it reports",
                EncryptionSwitch.ProblemOf(_state, "b", true, new() { Key = key }),
                StringComparison.Ordinal
            );
        }

        Assert.Equal(Key(1), NodeKeys.PeerOf(_state, "a")?.Key);
        Apply(new MemberRecord(Purpose.Server, "a", "1", Now, Removed: Now).Put(_state));
        Assert.Null(NodeKeys.PeerOf(_state, "a"));
    }

    [Fact]
    public void Nodes_switch_keys_in_turn_and_only_while_the_others_would_follow()
    {
        Report("b", new() { Key = Key(3), NextKey = Key(4) });
        Report(
            "a",
            new()
            {
                Key = Key(1),
                NextKey = Key(2),
                StandbyKeys = { Key(4) },
            }
        );
        Assert.Equal(("b", "a"), (Awaited("a"), Awaited("b")));
        Report(
            "b",
            new()
            {
                Key = Key(3),
                NextKey = Key(4),
                StandbyKeys = { Key(2) },
            }
        );
        Assert.Equal(("", "a"), (Awaited("a"), Awaited("b")));
        Report("a", new() { Key = Key(2), StandbyKeys = { Key(4) } });
        Assert.Equal("", Awaited("b"));
        _state = _state.With(NodeOf("a", ConditionStatus.Unknown));
        Assert.Equal("a", Awaited("b"));

        string Awaited(string node) => string.Join(',', NodeKeys.PeerOf(_state, node)!.Awaited);
    }

    [Fact]
    public void A_silent_node_behind_NAT_is_probed_through_the_tunnel_or_not_at_all()
    {
        Assert.Equal("192.168.1.2", Probed());
        Report("b", new() { Key = Key(2), BehindNat = true });
        Assert.Null(Probed());
        Report("a", new() { Key = Key(1) });
        Assert.Equal("10.244.7.0", Probed());

        string? Probed() => SilentMachine.AddressOf(_state, NodeOf("b"), "a")?.ToString();
    }

    [Fact]
    public void A_join_over_a_public_address_turns_it_on_unless_a_server_has_the_option()
    {
        Start("s1", null);
        Assert.False(MeshState.IsExposedBy(_state, "10.0.0.2:6441"));
        Assert.True(MeshState.IsExposedBy(_state, "203.0.113.2:6441"));

        Apply([_state.Put(MeshState.Exposed.Name, PodEncryption.WireGuard)]);
        Apply([EncryptionSwitch.Decide(_state, EncryptionSwitch.Chosen(_state, null))]);
        Assert.Equal(EncryptionMode.On, EncryptionSwitch.ModeFor(_state, null));

        Assert.Equal(EncryptionMode.Off, Start("s1", PodEncryption.None));
        Assert.False(MeshState.IsExposedBy(_state, "203.0.113.2:6441"));
        Start("s1", PodEncryption.None);
        Assert.Equal(EncryptionMode.Unspecified, Start("s1", null));
    }

    static string Key(byte fill) => Convert.ToBase64String(Enumerable.Repeat(fill, 32).ToArray());

    static Node NodeOf(string name, ConditionStatus ready = ConditionStatus.True) =>
        new()
        {
            Metadata = new() { Name = name },
            Spec = new() { PodCidr = "10.244.7.0/24" },
            Status = new()
            {
                SessionEpoch = 1,
                Addresses = [new() { Type = NodeAddress.InternalIp, Address = "192.168.1.2" }],
                Conditions = [new() { Type = NodeConditions.Ready, Status = ready }],
            },
        };

    void Apply(IEnumerable<Operation?> operations) =>
        _state = operations.OfType<Operation>().Aggregate(_state, (state, operation) => state.Offline(operation, Now));

    void Report(string node, WireGuardReport report)
    {
        Apply(NodeKeys.Decide(_state, node, report));
        Assert.Empty(NodeKeys.Decide(_state, node, report)); // the next heartbeat writes nothing
    }

    EncryptionMode Start(string server, string? option)
    {
        Apply([new ServerInfo(server, "", "", "") { PodEncryption = option }.Put(_state)]);
        Apply([EncryptionSwitch.Decide(_state, option)]);
        return EncryptionSwitch.ModeFor(_state, option);
    }
}
